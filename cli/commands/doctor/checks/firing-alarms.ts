// Most alarms send you to `doctor`, so it starts with them. Each is a warning, because an alarm outlasts its cause.

import { outboxCommand } from '../../printed-command.js'
import type { FiringAlarm } from '../../shared/aws/alarms.js'
import { queueName } from '../../shared/deployment/consumer-queue.js'
import { shellWord } from '../../text.js'
import { type Answer, type Check, warning } from '../check.js'
import type { ConsumerContext, DoctorContext } from '../context.js'
import { formatLogCommand, suggestLogCommand } from '../log-command.js'
import { suggestCauseCommands, suggestQueueCommands } from './alarm-causes.js'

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
    for (const alarm of firing) {
      const { name, description } = alarm
      const [meaning] = description.split(/ Run `| \S*docs\/operations\.md#/)
      const runbook = `follow ${description.slice(description.lastIndexOf('docs/'))}`
      const commands = new Set(await listCommands(alarm, context))
      answers.push(warning(`${name} is firing. ${meaning}`, [...commands, runbook].join(', then ')))
    }
    return answers
  },
}

/** The commands in the alarm's description, and those that it lacks. */
async function listCommands(alarm: FiringAlarm, context: Context): Promise<string[]> {
  const { name, description, queueNames } = alarm
  const { clients, outbox, options } = context
  const section = description.slice(description.lastIndexOf('#') + 1)
  const filter = /`--filter-pattern '([^`]+)'`/.exec(description)?.[1]
  // A log group in angle brackets was not known at synth.
  const quoted = (description.match(/`(npx outbox (?!doctor)|aws logs tail (?!\S*<))[^`]+`/g) ?? []).flatMap(
    (command) =>
      filter !== undefined && command.startsWith('`aws ')
        ? [`${command.slice(0, -1)} --filter-pattern ${shellWord(filter)}\``, command]
        : command,
  )
  const commands = [
    ...suggestQueueCommands(section, queueNames, await findAnyQueueUrl(context)),
    ...(options.json ? quoted : quoted.map(retargetCommand)),
  ]
  if (outbox !== undefined && name === `${outbox.name}-${section}`)
    return [...commands, ...(await suggestCauseCommands(clients, outbox, section))]
  if (!section.startsWith('consumer-') || quoted.some((command) => command.includes('logs tail')))
    return commands
  // A description leaves out the log if it might not fit.
  const handler = await findHandler(name, context)
  const filters = filter === undefined ? [undefined] : [filter, undefined]
  const logs = await Promise.all(filters.map((one) => suggestLogCommand(clients, handler, one)))
  return [...logs.filter((log) => log !== undefined), ...commands]
}

async function findAnyQueueUrl({ outbox, consumers }: Context): Promise<string | undefined> {
  const { read = [] } = (await consumers().catch(() => undefined)) ?? {}
  return outbox?.deadLetterQueueUrl ?? read.find(({ consumer }) => consumer)?.consumer?.deadLetterQueueUrl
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
