// Most alarms send you to `doctor`, so it starts with them. Each is a warning, because an alarm outlasts its cause.

import { awsCommand, outboxCommand } from '../../printed-command.js'
import { monitoredName } from '../../shared/aws/find-outbox.js'
import { queueName } from '../../shared/deployment/consumer-queue.js'
import { type Check, warning } from '../check.js'
import type { ConsumerContext, DoctorContext } from '../context.js'

/** Reports nothing while none fires. */
export const firingAlarms: Check<ConsumerContext & Partial<Pick<DoctorContext, 'outbox'>>> = {
  name: 'firing alarms',
  run: async ({ outbox, options, alarms, consumers }) => {
    // The check `consumers` says why they cannot be listed.
    const { routes = [] } = (await consumers().catch(() => undefined)) ?? {}
    const firing = (await alarms()).firing({
      name: outbox && monitoredName(outbox),
      stacks: [outbox?.stack, options.stack].flatMap((stack) => stack ?? []),
      queueNames: routes
        .flatMap(({ queueArn, undeliveredArns }) => [queueArn, ...undeliveredArns])
        .map(queueName),
    })
    return firing.map(({ name, description }) => {
      const [meaning] = description.split(/ Run `| \S*docs\/operations\.md#/)
      const quoted = description.match(/`(npx outbox (?!doctor)|aws logs tail )[^`]+`/g) ?? []
      const commands = options.json ? quoted : quoted.map(retargetCommand)
      const runbook = `follow ${description.slice(description.lastIndexOf('docs/'))}`
      return warning(`${name} is firing. ${meaning}`, [...commands, runbook].join(', then '))
    })
  },
}

/** An alarm's command ends with `--stack`, which can be a placeholder, and lacks flags such as `--region`. */
function retargetCommand(quoted: string): string {
  if (quoted.startsWith('`aws ')) return `\`${awsCommand(quoted.slice('`aws '.length, -1))}\``
  const words = /^`npx outbox (.+?) --stack[ =]/.exec(quoted)?.[1]
  return words === undefined ? quoted : `\`npx ${outboxCommand(words)}\``
}
