// An outbox that the last release deployed, whose only consumer is in another app. Each test continues where the one before ended.

import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DisableRuleCommand, EventBridgeClient } from '@aws-sdk/client-eventbridge'
import { DynamoDBDocumentClient, PutCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { ManagedPolicy, Role } from 'aws-cdk-lib/aws-iam'
import { Outbox } from 'serverless-outbox'
import * as today from 'serverless-outbox/cdk'
import { afterAll, expect, it } from 'vitest'
import { startEnforcedCloud } from '../../../local/test/support/enforced-cloud.js'
import { passFullHour } from '../../../test/support/cloud/full-hour.js'
import { releaseConstructs } from '../../../test/support/earlier-releases.js'
import { addFunction } from '../commands/set-up.js'
import { definitionOf } from '../commands/verify/definitions.js'
import { order } from '../commands/verify/set-up.js'
import { runVerifier, VERIFIER } from './run.js'

function synth(name: string, fill: (stack: Stack) => void): string {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  fill(new Stack(app, name))
  return app.synth().directory
}

const shop = (release: typeof today) =>
  synth('Shop', (stack) => {
    const sweeper = { interval: Duration.hours(1) }
    const outbox = new release.TransactionalOutbox(stack, 'Outbox', {
      source: 'shop',
      archive: true,
      sweeper,
      verify: true,
      monitoring: {},
    })
    outbox.table.grantReadWriteData(addFunction(stack, 'Careless'))
  })

const post = (roleName?: string) =>
  synth('Post', (stack) => {
    const consumer = new today.OutboxConsumer(
      stack,
      'Mail',
      definitionOf({ name: 'Mail', types: ['Sent'] }),
      {
        eventBus: EventBus.fromEventBusName(stack, 'Bus', cloud.physicalId('Shop/Outbox/EventBus')),
        source: 'shop',
        handler: addFunction(stack, 'Handler'),
        monitoring: {},
      },
    )
    if (roleName === undefined) return
    const roles = [Role.fromRoleName(stack, 'Verifier', roleName)]
    consumer.grantVerify(new ManagedPolicy(stack, 'VerifyPolicy', { roles }))
  })

const released = shop(await releaseConstructs())
const cloud = await startEnforcedCloud({ assembly: released })
const client = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
const events = new EventBridgeClient(cloud.clientConfig)
const TableName = cloud.physicalId('Shop/Outbox/Table')
afterAll(async () => {
  await cloud.stop()
  for (const one of [client, events]) one.destroy()
})

it('is not completed while it can check no consumer', async () => {
  await cloud.deploy(post())
  await passFullHour(cloud)
  const [EventBusName, Name] = cloud.physicalId('Post/Mail/Rule').split('|')
  await events.send(new DisableRuleCommand({ EventBusName, Name }))
  const outbox = new Outbox({ tableName: TableName, source: 'shop', client, clock: cloud.clock })
  await outbox.transact((tx) => tx.publish(order('Sent', 'lost', 1)))
  expect(await runVerifier(cloud)).toEqual({ events: 1, missing: 0, completed: false, unchecked: ['Mail'] })
  expect(cloud.logLines(VERIFIER).join('\n')).toContain('`consumer.grantVerify`')
})

it('is upgraded, and finds the earlier loss once the other app has given its grant', async () => {
  await cloud.deploy(shop(today))
  expect(await runVerifier(cloud)).toMatchObject({ completed: false })
  await cloud.deploy(post(cloud.physicalId('Shop/Outbox/VerifierRole')))
  expect(await runVerifier(cloud)).toEqual({ events: 1, missing: 1, completed: true, unchecked: [] })
})

it('lets no other role write the checkpoint, whatever that role was granted', async () => {
  const { Items = [] } = await client.send(new ScanCommand({ TableName }))
  const Item = Items.find(({ outboxItem }) => outboxItem === 'checkpoint')
  const careless = DynamoDBDocumentClient.from(
    new DynamoDBClient(await cloud.clientConfigAs('Shop/Careless')),
  )
  await careless.send(new PutCommand({ TableName, Item: { pk: 'own', sk: 'item' } }))
  await expect(careless.send(new PutCommand({ TableName, Item }))).rejects.toThrow('explicit deny')
  careless.destroy()
})

it('rolls back to the last release, whose check still finds the loss', async () => {
  await cloud.deploy(released)
  expect(await runVerifier(cloud)).toEqual({ events: 1, missing: 1, completed: true, unchecked: [] })
})
