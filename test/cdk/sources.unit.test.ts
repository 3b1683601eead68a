import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam'
import { TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { parseSources } from '../../lib/environment.js'
import { setUpOutboxStack, variables } from '../support/cdk/outbox-stack.js'
import { outboxErrors } from './synth-errors.js'

function synthesise(props: TransactionalOutboxProps) {
  const { stack, outbox, template } = setUpOutboxStack({ source: 'shop', monitoring: false, ...props })
  outbox.grantOperate(new Role(stack, 'Operator', { assumedBy: new ServicePrincipal('ec2.amazonaws.com') }))
  return template()
}

it.each([{ eventArchive: {} }, { customEventBus: true }])(
  'an additional source joins every list of sources, and adds only a variable: %j',
  (props) => {
    const one = synthesise(props)
    const two = synthesise({ ...props, additionalSources: ['shop', 'billing', 'billing'] })
    expect(parseSources(variables(one, 'OutboxSweeper'))).toEqual(['shop'])
    expect(parseSources(variables(two, 'OutboxSweeper'))).toEqual(['shop', 'billing'])
    const text = JSON.stringify(two, (key, value) =>
      key === 'OUTBOX_ADDITIONAL_SOURCES' ? undefined : value,
    )
    expect(text.match(/\["shop","billing"/g)).toHaveLength(3)
    expect(text).toBe(JSON.stringify(one).replaceAll('["shop"', '["shop","billing"'))
  },
)

it.each([
  [['aws.s3'], 'not begin with `aws.`'],
  [[''], '1 to 256 characters'],
  [[undefined], 'be a string'],
  [['serverless-outbox'], 'heartbeats'],
  [[...'abcd'].map((letter) => letter.repeat(256)), 'at most 1000 bytes'],
  ['billing', 'be an array'],
])('refuses bad `additionalSources` (%#)', (additionalSources, text) => {
  expect(outboxErrors({ additionalSources } as never)).toEqual([expect.stringContaining(text)])
})

it('refuses a source that another outbox guards', () => {
  const { stack, outbox, template } = setUpOutboxStack({ additionalSources: ['billing'] })
  new TransactionalOutbox(stack, 'Other', { eventBus: outbox.eventBus, additionalSources: ['billing'] })
  expect(template).toThrow('Give each its own `additionalSources`')
})
