import { outboxBuses } from '../../aws/outbox-buses.js'
import { type ConsumerStatus, consumerStatuses } from '../../consumers/consumer-status.js'
import { plural, shellWord } from '../../text.js'
import { type Answer, type Check, ok, problem, unknown } from '../check.js'

/** Reports nothing for an outbox without consumers. */
export const consumerMessages: Check = {
  name: 'consumers',
  run: async ({ clients, outbox }) => {
    const { consumers, consumersError } = await consumerStatuses(clients, outbox, { stack: outbox.stack })
    if (consumers === null) return unknown(`Cannot list them: ${consumersError}`)
    // With a custom bus, the checks `undelivered events` and `migration` report undelivered events.
    const isClassic = outboxBuses(outbox).custom === undefined
    const findings = consumers.flatMap((consumer) => findingsOf(consumer, isClassic))
    if (findings.length > 0 || consumers.length === 0) return findings
    return ok(`${consumers.map(({ name }) => name).join(', ')}: no dead letters`)
  },
}

function findingsOf(consumer: ConsumerStatus, isClassic: boolean): Answer[] {
  const { name, dead, isDeadLowerBound, undelivered, mapping, error } = consumer
  const flag = `--consumer ${shellWord(name)}`
  const findings: Answer[] = []
  if (dead !== null && dead > 0)
    findings.push(
      problem(
        `${name} has ${isDeadLowerBound ? 'at least ' : ''}${plural(dead, 'dead letter')}`,
        `\`outbox list ${flag} --status dead\`, fix the cause, then \`outbox redrive ${flag} --all\``,
      ),
    )
  if (isClassic && undelivered !== null && undelivered > 0)
    findings.push(
      problem(
        `EventBridge could not deliver ${plural(undelivered, 'event')} to ${name}`,
        'recover them before they expire; docs/operations.md#consumer-undelivered',
      ),
    )
  if (mapping === 'Disabled')
    findings.push(
      problem(
        `${name} is stopped, because its event source mapping is disabled`,
        'enable the mapping before the waiting messages expire',
      ),
    )
  if (error !== null) findings.push(unknown(`Cannot check ${name}: ${error}`))
  return findings
}
