import { App, Stack } from 'aws-cdk-lib'
import { AttributeType, type ITable, StreamViewType, Table } from 'aws-cdk-lib/aws-dynamodb'
import type { IRole } from 'aws-cdk-lib/aws-iam'
import { FilterCriteria, StartingPosition } from 'aws-cdk-lib/aws-lambda'
import { DynamoEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { defineConsumer } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, expect, it } from 'vitest'
import { startEnforcedCloud } from '../../../../local/test/support/enforced-cloud.js'
import { runInShop } from '../../../../test/support/cli/run-cli.js'
import { thingHappened } from '../../../../test/support/events.js'
import type { Finding } from '../../../commands/doctor/check.js'
import { addFunction, signIn } from '../set-up.js'

const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
const stack = new Stack(app, 'Shop')
const outbox = new TransactionalOutbox(stack, 'Outbox', { source: 'shop', monitoring: false })
const table = new Table(stack, 'Orders', {
  partitionKey: { name: 'pk', type: AttributeType.STRING },
  sortKey: { name: 'sk', type: AttributeType.STRING },
  timeToLiveAttribute: 'expiresAt',
  stream: StreamViewType.NEW_IMAGE,
})
for (const name of ['Totals', 'Stock'])
  outbox.addConsumer(defineConsumer(name, { events: [thingHappened], effects: 'transaction' }), {
    handler: addFunction(stack, `${name}Function`),
    inbox: { table },
  })

function addReader(id: string, read: ITable, pattern: Record<string, unknown>, enabled = true): void {
  const filters = [FilterCriteria.filter(pattern)]
  const source = new DynamoEventSource(read, { startingPosition: StartingPosition.LATEST, filters, enabled })
  addFunction(stack, id).addEventSource(source)
}

addReader('OfOutbox', outbox.table, { eventName: ['INSERT'] })
addReader('OfInbox', table, { eventName: ['INSERT'] })
addReader('ByKey', table, { dynamodb: { Keys: { pk: { S: [{ prefix: 'ORDER#' }] } } } })
addReader('Disabled', table, { eventName: ['INSERT'] }, false)
outbox.grantOnCall(addFunction(stack, 'OnCall').role as IRole)
outbox.grantOperate(addFunction(stack, 'Operator').role as IRole)

const cloud = await startEnforcedCloud({ assembly: app.synth().directory })
afterAll(() => cloud.stop())

async function runDoctor(role: string): Promise<{ code: number; findings: Finding[] }> {
  await signIn(cloud, role)
  await cloud.clock.advance('2m')
  const { code, out } = await runInShop(cloud, ['doctor', '--json'])
  const findings: Finding[] = JSON.parse(out).findings
  return { code, findings: findings.filter(({ check }) => check === 'shared stream') }
}

const warningOf = (reader: string, read: string) => ({
  result: 'ok',
  isWarning: true,
  what: expect.stringContaining(`${cloud.physicalId(reader)} reads the stream of ${cloud.physicalId(read)},`),
})

it("warns once of each function that gets the outbox's or an inbox's items, and still exits with 0", async () => {
  expect(await runDoctor('Shop/OnCall')).toMatchObject({
    code: 0,
    findings: [warningOf('Shop/OfOutbox', 'Shop/Outbox/Table'), warningOf('Shop/OfInbox', 'Shop/Orders')],
  })
})

it('says nothing of a table that the role may not describe', async () => {
  expect(await runDoctor('Shop/Operator')).toMatchObject({
    // This role may not read the consumers either.
    code: 1,
    findings: [warningOf('Shop/OfOutbox', 'Shop/Outbox/Table')],
  })
})
