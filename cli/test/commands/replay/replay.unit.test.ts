import { expect, it } from 'vitest'
import { assertIsReplay } from '../../../commands/replay/replay.js'
import type { ReplayRecord } from '../../../replay/replay-plan.js'
import { RESEND_FILTER } from '../../../replay/replay-records.js'

it.each([
  ['Mails', '--consumer Mail --consumer-stack Mails`'],
  ['', '--consumer Mail`'],
])('the advice to repeat a resend keeps its range and its consumer in the stack "%s"', (stack, flags) => {
  const filters = { since: '2026-11-01', until: '2026-11-02', ...RESEND_FILTER }
  const record = { id: 'r1', plan: { filters, consumer: { name: 'Mail', stack } } } as unknown as ReplayRecord
  expect(() => assertIsReplay(record)).toThrow(
    `verify --resend --since 2026-11-01 --until 2026-11-02 ${flags}`,
  )
})
