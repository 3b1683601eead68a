import { Code } from 'aws-cdk-lib/aws-lambda'
import { expect, it } from 'vitest'
import { recordedCounts } from '../../bench/units/counts.js'
import { countLayout } from '../../bench/units/stacks.js'

const { outbox, furtherConsumer, allAlarms, ownKeepers } = recordedCounts()

it.each([
  ['default', { template: outbox.template, furtherConsumer }],
  ['allAlarms', { template: allAlarms.template, furtherConsumer: allAlarms.furtherConsumer }],
  ['ownKeepers', ownKeepers],
] as const)(
  'has the alarms and the polled queues that the cost page was calculated with: %s',
  (layout, recorded) => {
    const counted = countLayout(() => Code.fromInline('exports.handler = () => {}'), layout)
    expect(counted, 'Run `npm run bench -- money`, and copy its tables to docs/cost.md').toEqual(recorded)
  },
)
