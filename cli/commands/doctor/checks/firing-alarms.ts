// Most alarms send you to `doctor`, so it starts with them. Each is a warning, because an alarm outlasts its cause.

import { outboxCommand } from '../../printed-command.js'
import { queueName } from '../../shared/deployment/consumer-queue.js'
import { type Answer, type Check, warning } from '../check.js'
import type { ConsumerContext, DoctorContext } from '../context.js'
import { formatLogCommand, suggestLogCommand } from '../log-command.js'
import { suggestCauseCommands } from './alarm-causes.js'

type Context = ConsumerContext & Partial<Pick<DoctorContext, 'outbox'>>

/** Reports nothing while none fires. */
export const firingAlarms: Check<Context> = {
  name: 'firing alarms',
  run: async (context) => {
    const { outbox, options, alarms, consumers } = context
    // The check `consumers` says why they cannot be listed.
    const { routes = [] } = (await consumers().catch(() => undefined)) ?? {}
    const firing = (await alarms()).firing({
      name: outbox?.name,
      stacks: [outbox?.stack, options.stack].flatMap((stack) => stack ?? []),
      queueNames: routes
        .flatMap(({ queueArn, undeliveredArns }) => [queueArn, ...undeliveredArns])
        .map(queueName),
    })
    const answers: Answer[] = []
    for (const { name, description } of firing) {
      const [meaning] = description.split(/ Run `| \S*docs\/operations\.md#/)
      const runbook = `follow ${description.slice(description.lastIndexOf('docs/'))}`
      const commands = new Set(await listCommands(name, description, context))
      answers.push(warning(`${name} is firing. ${meaning}`, [...commands, runbook].join(', then ')))
    }
    return answers
  },
}

/** The commands in the alarm's description, and those that it lacks. */
async function listCommands(alarm: string, description: string, context: Context): Promise<string[]> {
  const { clients, outbox, options } = context
  // A log group in angle brackets was not known at synth.
  const quoted = description.match(/`(npx outbox (?!doctor)|aws logs tail (?!\S*<))[^`]+`/g) ?? []
  const commands = options.json ? quoted : quoted.map(retargetCommand)
  const section = description.slice(description.lastIndexOf('#') + 1)
  if (outbox !== undefined && alarm === `${outbox.name}-${section}`)
    return [...commands, ...(await suggestCauseCommands(clients, outbox, section))]
  if (!section.startsWith('consumer-') || quoted.some((command) => command.includes('logs tail')))
    return commands
  // A description leaves out the log if it might not fit.
  const log = await suggestLogCommand(clients, await findHandler(alarm, context))
  return log === undefined ? commands : [log, ...commands]
}

/** The function of the consumer that has this alarm. */
async function findHandler(alarm: string, { alarms, consumers }: Context): Promise<string | undefined> {
  const { read = [] } = (await consumers().catch(() => undefined)) ?? {}
  const all = await alarms()
  return read
    .flatMap(({ consumer }) => consumer ?? [])
    .find(({ deadLetterQueueUrl }) =>
      all.ofConsumer(queueName(deadLetterQueueUrl)).some((notice) => notice.alarm === alarm),
    )?.functionName
}

/** An alarm's command ends with `--stack`, which can be a placeholder, and lacks flags such as `--region`. */
function retargetCommand(quoted: string): string {
  if (quoted.startsWith('`aws ')) return formatLogCommand(quoted.slice('`aws '.length, -1))
  const words = /^`npx outbox (.+?) --stack[ =]/.exec(quoted)?.[1]
  return words === undefined ? quoted : `\`npx ${outboxCommand(words)}\``
}
