import { Queue } from 'aws-cdk-lib/aws-sqs'
import { expect, it } from 'vitest'
import { warningsOf } from '../../support/cdk/outbox-stack.js'
import { setUpExistingApp } from './set-up-existing-app.js'

it('warns if reading dead letters would move them on', () => {
  const { stack } = setUpExistingApp((stack) => ({
    dead: { deadLetterQueue: { queue: new Queue(stack, 'Parked'), maxReceiveCount: 1 } },
  }))
  const warnings = warningsOf(stack).filter((text) => text.includes('deadLettersMoveOn'))
  expect(warnings).toEqual([expect.stringContaining("'Shop/Dead' has a dead-letter queue of its own")])
  expect(warnings[0]).toContain('keeper')
})
