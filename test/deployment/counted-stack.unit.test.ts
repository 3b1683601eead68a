import { Code } from 'aws-cdk-lib/aws-lambda'
import { expect, it } from 'vitest'
import { recordedCounts } from '../../bench/units/counts.js'
import { countLayout } from '../../bench/units/stacks.js'

const { outbox, furtherConsumer, withoutCompact } = recordedCounts()

it.each([
  ['compact', { template: outbox.template, furtherConsumer }],
  ['essential', withoutCompact.essential],
  ['all', withoutCompact.all],
] as const)(
  'has the alarms and the polled queues that the cost page was calculated with: %s',
  (layout, recorded) => {
    const counted = countLayout(() => Code.fromInline('exports.handler = () => {}'), layout)
    expect(counted, 'Run `npm run bench -- money`, and copy its tables to docs/cost.md').toEqual(recorded)
  },
)

it("was counted while the stack's keeper did as much as a consumer's own", () => {
  expect(outbox.idleHour.keeper).toEqual(withoutCompact.idleHour.keeper)
})
