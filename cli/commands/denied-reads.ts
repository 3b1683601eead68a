// A command exits with 1 if it was denied a read in the user's own app, because it must not report a success that it has
// not seen. Most denials simply end the command. Code that goes on after one calls `noteDenial`, and `withOutbox` then fails
// the command once its report is printed. `shared/deployment/app-denials.ts` leaves out the parts of other apps.
//
// A denial does not count if another call gives the same answer, or if the read was only for a hint.

import { AsyncLocalStorage } from 'node:async_hooks'
import { CliError, deniedAction, deniedKey, isDenied } from './errors.js'
import { EXIT_CODE, type ExitCode, type Terminal } from './terminal.js'
import { printable } from './text.js'

/** A denial that AWS did not report as an error of its own. */
export class MissingPermission extends CliError {
  readonly action: string

  constructor(message: string, action: string) {
    super(message)
    this.action = action
  }
}

const GRANTS = "`outbox.grantOnCall(role)` or each consumer's `grantOperate(role)`"
/** Our grants don't cover every key. */
const KEY_GRANT = '`key.grantDecrypt(role)`'

const deniedActions: AsyncLocalStorage<Set<string>> = new AsyncLocalStorage()

/** Runs a command, and fails it if it would succeed although a denial was noted. */
export function failAfterDenials(
  terminal: Pick<Terminal, 'error'>,
  command: () => Promise<ExitCode>,
): Promise<ExitCode> {
  return deniedActions.run(new Set(), async () => {
    const code = await command()
    const denials = describeDenials()
    if (code !== EXIT_CODE.done || denials === undefined) return code
    terminal.error(printable(`${denials.what}: ${denials.fix}`))
    return EXIT_CODE.failed
  })
}

/** For reads that only lead to a hint. */
export function ignoreDenials<Result>(read: () => Result): Result {
  return deniedActions.run(new Set(), read)
}

/** Does nothing for any other error, or outside a command. */
export function noteDenial(error: unknown): undefined {
  const action = findDeniedAction(error)
  if (action !== undefined) deniedActions.getStore()?.add(action)
}

/** Notes a denial. @throws any other error */
export function goOnIfDenied(error: unknown): undefined {
  if (!isDenied(error)) throw error
  noteDenial(error)
}

/** Undefined unless a denial was noted. */
export function describeDenials(): { readonly what: string; readonly fix: string } | undefined {
  const actions = [...(deniedActions.getStore() ?? [])].sort()
  if (actions.length === 0) return undefined
  const fixes = new Set(actions.map((action) => (action.startsWith('kms:') ? KEY_GRANT : GRANTS)))
  return {
    what: `Not everything in this app was checked, because you lack permission for ${actions.join(', ')}`,
    fix: `deploy ${[...fixes].join(', and ')}; see docs/permissions.md`,
  }
}

/** Undefined unless the error or its cause is a denial in the caller's own account. */
export function findDeniedAction(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined
  if (error instanceof MissingPermission) return error.action
  if (!isDenied(error)) return findDeniedAction(error.cause)
  return isInOtherAccount(error)
    ? undefined
    : (deniedAction(error) ?? (deniedKey(error) ? 'kms:Decrypt' : 'a read'))
}

/** No grant of ours covers such a resource, for example a bus that another account shares. */
function isInOtherAccount({ message }: Error): boolean {
  const [caller, owner] = ['User', 'resource'].map(
    (label) => new RegExp(`${label}: "?arn:[^:]*:[^:]*:[^:]*:(\\d+):`).exec(message)?.[1],
  )
  return caller !== undefined && owner !== undefined && caller !== owner
}
