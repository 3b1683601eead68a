import { expect, it } from 'vitest'
import { ENVIRONMENT } from '../../../../lib/environment.js'
import { describeLoss } from '../../../commands/pause/expired-messages.js'

const DAY = 86_400_000
const NOW = Date.parse('2026-11-30T12:00:00Z')
const EXPIRED = { from: NOW - 20 * DAY, to: NOW - 14 * DAY }
const SINCE = '--since 2026-11-10T11:00:00.000Z'

const withArchive = (days: number) => ({
  [ENVIRONMENT.archiveBucket]: 'bucket',
  [ENVIRONMENT.retentionSeconds]: String(days * 86_400),
})

it.each([
  ['the table still has them', {}, withArchive(30), `verify --resend --consumer Mail ${SINCE}\``],
  ['they have moved to the archive', {}, withArchive(7), `replay --to Mail ${SINCE}\``],
  [
    'the consumer has no inbox',
    { inbox: undefined },
    {},
    `--to Mail ${SINCE} --until 2026-11-16T13:00:00.000Z`,
  ],
  [
    "they are another service's",
    { foreignStack: 'Shop' },
    withArchive(7),
    `verify --resend --consumer Mail ${SINCE}\` with the publisher's stack`,
  ],
])('names the command that sends the deleted events if %s', (_, consumer, environment, command) => {
  const mail = { name: 'Mail', inbox: { ttlSeconds: 35 * 86_400 }, ...consumer }
  expect(describeLoss(mail as never, { environment } as never, EXPIRED, NOW)).toContain(command)
})

it('says how to send the events that the inbox has forgotten, if there can be any', () => {
  const describe = (days: number) =>
    describeLoss(
      { name: 'Mail', inbox: { ttlSeconds: days * 86_400 } } as never,
      { environment: withArchive(7) } as never,
      EXPIRED,
      NOW,
    )
  expect(describe(35)).not.toContain('--include-old')
  expect(describe(18)).toContain(
    `replay --to Mail ${SINCE} --until 2026-11-16T13:00:00.000Z --from both --include-old`,
  )
})

it.each([
  [{ canPublish: true }, true],
  [{ canPublish: true, inbox: { ttlSeconds: 86_400 } }, true],
  [{ canPublish: true, inbox: { ttlSeconds: 35 * 86_400 } }, false],
  [{}, false],
])('names --may-publish for the consumer %j: %s', (consumer, isNamed) => {
  const text = describeLoss(
    { name: 'Mail', ...consumer } as never,
    { environment: {} } as never,
    EXPIRED,
    NOW,
  )
  expect(text.includes('--may-publish')).toBe(isNamed)
})
