import { isInLambda } from '../environment.js'

/**
 * Creates a Powertools object that ignores the `POWERTOOLS_*` variables in Lambda. They are meant for the user's own
 * Powertools, and some would switch off the metrics behind the alarms. Outside Lambda they still apply,
 * because unit tests use them.
 *
 * Powertools has no option for this. It reads the variables in its constructors, so they are hidden during that call.
 */
export function ignoringPowertoolsVariables<Made>(create: () => Made): Made {
  if (!isInLambda(process.env)) return create()
  const hidden = Object.entries(process.env).filter(([name]) => name.startsWith('POWERTOOLS_'))
  for (const [name] of hidden) delete process.env[name]
  try {
    return create()
  } finally {
    Object.assign(process.env, Object.fromEntries(hidden))
  }
}
