import { ListArchivesCommand } from '@aws-sdk/client-eventbridge'
import { expect, it } from 'vitest'
import { ENVIRONMENT } from '../../../../lib/environment.js'
import { describeOutOfReach } from '../../../commands/replay/out-of-reach.js'

const DAY = 86_400_000
const NOW = 1_000 * DAY
const ago = (days: number): string => new Date(NOW - days * DAY).toISOString()

/** The outbox is 100 days old. */
function describeSince(days: number, archiveDays: number, RetentionDays: number) {
  const variables = { [ENVIRONMENT.name]: 'shop', [ENVIRONMENT.retentionSeconds]: '86400' }
  const created = { variables, status: 'CREATE_COMPLETE', deployment: { startedAt: NOW - 100 * DAY } }
  const send = async (command: unknown) =>
    command instanceof ListArchivesCommand
      ? { Archives: [{ ArchiveName: 'all' }] }
      : { CreationTime: new Date(ago(archiveDays)), RetentionDays }
  const deployment = {
    clients: { events: { send } },
    outbox: { name: 'shop', stack: 'Shop', environment: variables },
    history: async () => ({ changes: [created] }),
    functions: async () => ({}),
  }
  const plan = { from: 'event-bridge', archive: 'all', filters: { since: ago(days), until: ago(0) } }
  return describeOutOfReach(deployment as never, plan as never, {}, NOW)
}

it.each([
  ['has deleted the oldest', 100, 30, ago(30)],
  ['is younger than the outbox', 20, 0, ago(20)],
])("says since when EventBridge's archive has the events if it %s", async (_, age, retention, time) => {
  expect(await describeSince(60, age, retention)).toContain(`no events from before ${time}`)
})

it("reaches any range if EventBridge's archive has kept every event", async () => {
  expect(await describeSince(365, 100, 0)).toBeUndefined()
  expect(await describeSince(30, 100, 30)).toBeUndefined()
})
