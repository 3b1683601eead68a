import { App } from 'aws-cdk-lib'
import { Code } from 'aws-cdk-lib/aws-lambda'
import { expect, it } from 'vitest'
import { recordedCounts } from '../../bench/units/counts.js'
import { countEssential, countTemplate, outboxStack } from '../../bench/units/stacks.js'

it('has the alarms and the polled queues that the cost page was calculated with', () => {
  const stack = outboxStack(new App(), () => Code.fromInline('exports.handler = () => {}'))
  expect(countTemplate(stack), 'Run `npm run bench -- money`, and copy its tables to docs/cost.md').toEqual(
    recordedCounts().outbox.template,
  )
})

it('has the essential alarms that the cost page was calculated with', () => {
  expect(countEssential(() => Code.fromInline('exports.handler = () => {}'))).toEqual(
    recordedCounts().essential,
  )
})
