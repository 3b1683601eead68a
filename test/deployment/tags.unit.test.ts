import { App, Stack, Tags } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { Vpc } from 'aws-cdk-lib/aws-ec2'
import { Key } from 'aws-cdk-lib/aws-kms'
import { defineConsumer } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { orderPaid } from '../support/events.js'
import { asTemplate } from './cloudformation/deployed-template.js'
import { database, unsettableProperties } from './cloudformation/schemas.js'

const TAG = { Key: 'team', Value: 'orders' }

/** Returns the resources of an outbox during a migration, with every option that adds one. */
function resources(tag: (app: App) => void) {
  const app = new App()
  const stack = new Stack(app, 'Shop', { env: { region: 'eu-west-1' } })
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    customEventBus: true,
    migration: 'listen',
    archive: true,
    eventArchive: {},
    encryptionKey: new Key(stack, 'Key'),
    verify: true,
    vpc: new Vpc(stack, 'Vpc'),
    monitoring: { dashboard: true },
  })
  for (const [id, fifo] of [
    ['Standard', false],
    ['Fifo', true],
  ] as const)
    outbox.addConsumer(defineConsumer(id, { events: [orderPaid], effects: 'transaction' }), {
      handler: handlerFunction(stack, id),
      fifo,
    })
  tag(app)
  const all = Template.fromStack(stack).toJSON()['Resources']
  return Object.entries<{ Type: string; Properties: Record<string, unknown> }>(all).filter(([id]) =>
    id.startsWith('Outbox'),
  )
}

it('Tags.of(app) reaches every resource that CloudFormation can tag', () => {
  const taggable = resources((app) => Tags.of(app).add(TAG.Key, TAG.Value)).flatMap(
    ([id, { Type, Properties }]) => {
      const { properties, tagInformation } = database
        .lookup('resource', 'cloudFormationType', 'equals', Type)
        .only()
      const name =
        Type === 'AWS::DynamoDB::GlobalTable' ? 'Replicas' : (tagInformation?.tagPropertyName ?? 'Tags')
      return name in properties ? [{ id, Type, tags: JSON.stringify(Properties[name] ?? []) }] : []
    },
  )
  expect(taggable.map(({ Type }) => Type)).toEqual(
    expect.arrayContaining(['AWS::EventsV2::EventBus', 'AWS::EventsV2::Subscriber']),
  )
  expect(taggable.filter(({ tags }) => !tags.includes(JSON.stringify(TAG)))).toEqual([])
})

it('the v2 bus and its subscribers have no tags unless the app sets them', () => {
  const tagged = resources((app) =>
    Tags.of(app).add(TAG.Key, TAG.Value, { includeResourceTypes: ['AWS::SQS::Queue'] }),
  ).filter(([, { Type, Properties }]) => Type.startsWith('AWS::EventsV2::') && 'Tags' in Properties)
  expect(tagged).toEqual([])
})

it('tags add no property that CloudFormation does not know', () => {
  const Resources = Object.fromEntries(resources((app) => Tags.of(app).add(TAG.Key, TAG.Value)))
  expect(unsettableProperties(asTemplate({ Resources }))).toEqual([])
})
