// Damages one service's table during a sale, and follows the manual's repair.

import { DeleteTableCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { Outbox } from 'serverless-outbox'
import { expect, vi } from 'vitest'
import { copyBack } from '../../../examples/recipes/copy-back/copy-back.js'
import { runAwsCli, type Stubs } from '../../operations/aws-cli.js'
import { REPAIRS } from '../../operations/headings.js'
import { copyTable, settingStubs } from '../../operations/set-up-restore.js'
import { commandsOf } from '../../support/docs/runbook.js'
import { shellWords } from '../../support/docs/shell.js'
import { sampleWith } from '../stack-samples.js'
import { amountOf, eventOf, productKey } from './definitions.js'
import { attempt, follow, redriveAll, type } from './follow.js'
import {
  cloud,
  deploy,
  documents,
  dropped,
  startWriters,
  stopWriters,
  version,
  written,
} from './running-app.js'
import {
  expectSoldOut,
  placePaidOrders,
  placeUnpaidOrder,
  readOutcomes,
  STOCK,
  startSale,
  TIME_TO_PAY,
  tableOf,
} from './sales.js'
import type { Service } from './set-up.js'

const RESTORE = 'docs/restore.md'
const RUNBOOK = 'docs/operations.md'
const [DAMAGED_ITEMS, DELETED_TABLE] = REPAIRS
/** Names the statements that let the repair's script read the tables. */
const SCRIPT_RIGHTS = 'copyBack'

type Names = Readonly<Record<string, string>>

const arnOf = (table: string) => `arn:aws:dynamodb:${cloud.region}:${cloud.accountId}:table/${table}`

/** Returns undefined for a text that needs another name, because that command does not apply. */
function fillIn(text: string, names: Names): string | undefined {
  const filled = text.replace(/<([\w /]+)>/g, (placeholder, name) => names[name] ?? placeholder)
  return /<[\w /]+>/.test(filled) ? undefined : filled
}

/** Runs a step's `aws` commands as an administrator. */
const runAwsCommands = (names: Names, stubs?: Stubs) => async (step: string) => {
  for (const command of commandsOf(step).flatMap((one) => fillIn(one, names) ?? []))
    if (command.startsWith('aws ')) await runAwsCli(cloud, shellWords(command).slice(1), stubs)
}

/** Runs the page's call with the rights of one of the service's writers. @returns the last line that it printed */
async function runScript(service: Service, names: Names, edit = (code: string) => code): Promise<string> {
  const writer = service === 'Shop' ? 'Shop/Orders' : 'Stock/ReservationsFunction'
  const localClient = new DynamoDBClient(await cloud.clientConfigAs(writer))
  const sample = sampleWith(RESTORE, 'copyBack(').replace('new DynamoDBClient()', 'localClient')
  const given = { copyBack, localClient, DynamoDBDocument }
  const log = vi.spyOn(console, 'log').mockImplementation(() => {})
  try {
    const code = `return (async () => {${fillIn(edit(sample), names)}})()`
    await new Function(...Object.keys(given), code)(...Object.values(given))
    return log.mock.lastCall?.[0]
  } finally {
    log.mockRestore()
    localClient.destroy()
  }
}

async function setAttribute(service: Service, product: string, name: string, value: number): Promise<void> {
  await documents.update({
    TableName: tableOf(service),
    Key: productKey(product),
    UpdateExpression: `SET ${name} = :value`,
    ExpressionAttributeValues: { ':value': value },
  })
}

/** A price is set to 0. In the shop, the writer reads it. In the stock service, the consumer does. */
export async function repairDamagedItems(service: Service): Promise<void> {
  const [product, table, copy] = [`teapot-${service}`, tableOf(service), `${service}-Copy`]
  await startSale(product)
  await placePaidOrders(1)
  const time = new Date(cloud.clock.now())
  await copyTable(documents, table, copy)
  const allow = (Action: string) => [{ Effect: 'Allow', Principal: '*', Action, Resource: '*' }]
  cloud.policies.setOnResources(SCRIPT_RIGHTS, [
    [arnOf(copy), allow('dynamodb:Scan')],
    [arnOf(copy), allow('dynamodb:DescribeTable')],
    [arnOf(table), allow('dynamodb:DescribeTable')],
  ])
  // The copy has neither these sales nor the deadline.
  await placePaidOrders(2)
  await placeUnpaidOrder()
  await setAttribute(service, product, 'price', 0)

  const reader: Names =
    service === 'Shop' ? { writer: cloud.physicalId('Shop/Orders') } : { consumer: 'Reservations' }
  const names = { ...reader, stack: 'Shop', table, copy, time: time.toISOString() }
  const restore = vi.fn()
  const withWrite = (code: string) => code.replace('write: false', 'write: true')
  await follow(RESTORE, DAMAGED_ITEMS, {
    fill: (command) => fillIn(command, names),
    byHand: {
      'Stop the cause': () => service === 'Shop' && stopWriters(),
      'aws ': runAwsCommands(names, { 'dynamodb restore-table-to-point-in-time': restore }),
      'copyBack(': async () => expect(await runScript(service, names)).toBe('Items to change: 1'),
      '`write: true`': async () =>
        expect(await runScript(service, names, withWrite)).toBe('Items changed: 1'),
      'Start each writer': startWriters,
      'redrive any': redriveAll,
    },
  })
  // A later repair takes the table's statements for its own policy.
  cloud.policies.setOnResources(SCRIPT_RIGHTS, [])
  expect(restore.mock.calls).toEqual([
    [{ SourceTableName: table, TargetTableName: copy, RestoreDateTime: time }],
  ])
  await expect(documents.scan({ TableName: copy })).rejects.toHaveProperty(
    'name',
    'ResourceNotFoundException',
  )
  // Four orders come in before the writer stops, and one before the consumer is paused.
  await expectSoldOut(product, service === 'Shop' ? 4 : 1)
}

async function reconnectStream(service: Service, names: Names): Promise<void> {
  const streams = { ...version.streams }
  await follow(RESTORE, 'Reconnect the stream', {
    changes: [{ streams }],
    fill: (command) => (command.includes(' doctor ') ? undefined : fillIn(command, names)),
    byHand: {
      'aws ': runAwsCommands(names),
      'prints the new ARN': async () => {
        const { printed } = await attempt(`npx outbox doctor --stack ${service}`)
        streams[service] = /tableStreamArn: '(.+?)'/.exec(printed)?.[1] ?? expect.unreachable(printed)
      },
    },
  })
}

export async function restoreDeletedTable(service: Service): Promise<void> {
  const [product, table, backup] = [`kettle-${service}`, tableOf(service), `${service}-LastBackup`]
  const [arn, doctor] = [arnOf(table), `npx outbox doctor --stack ${service}`]
  await startSale(product)
  await placeUnpaidOrder()
  // Without its table, the shop can take no orders.
  await (service === 'Shop' ? stopWriters() : placePaidOrders(4))
  await cloud.quiet()
  const statements = cloud.policies.statementsOfResource(arn)
  expect(statements).not.toEqual([])
  await copyTable(documents, table, backup)
  await documents.send(new DeleteTableCommand({ TableName: table }))
  cloud.policies.setOnResources(arn, [])
  await placePaidOrders(2)
  await cloud.clock.advance('3m')
  expect((await attempt(doctor)).printed).toContain(`${table}$DeletedTableBackup`)

  const names = { table, 'table ARN': arn, 'TTL attribute': 'obExpiresAt' }
  const stubs = settingStubs(arn, () => cloud.policies.setOnResources(arn, [[arn, statements]]))
  await follow(RESTORE, DELETED_TABLE, {
    byHand: {
      '`<table>$DeletedTableBackup` as `<table>`': async () => {
        await copyTable(documents, backup, table)
        startWriters()
        // The table has no stream yet.
        await placePaidOrders(1)
      },
      'aws ': runAwsCommands(names, stubs),
      'Reconnect the stream': () => reconnectStream(service, names),
      'Redrive any': redriveAll,
    },
  })
  expect(cloud.policies.statementsOfResource(arn)).toEqual(statements)
  await cloud.clock.skip('75m')
  await expectSoldOut(product)
  await type(doctor)
}

async function correctStock(product: string): Promise<void> {
  const taken = (await readOutcomes(product)).length
  await setAttribute('Stock', product, 'stock', STOCK - taken)
}

async function correctDeadline(product: string, wrong: (typeof written)[number]): Promise<void> {
  const { eventId, eventType, aggregateId, at } = wrong
  await type(`npx outbox drop --scheduled ${eventId} --stack Shop`)
  dropped.add(eventId)
  const { source, schemaVersion } = version
  const sale = { product, order: aggregateId.slice(1), isPaid: false, price: 10 }
  const right = eventOf(eventType, schemaVersion).create({
    aggregateId,
    availableAt: new Date(at + TIME_TO_PAY),
    data: { ...amountOf(schemaVersion), sale },
  })
  const outbox = new Outbox({ client: documents, clock: cloud.clock, tableName: tableOf('Shop'), source })
  await outbox.transact((tx) => tx.publish(right))
  written.push({ ...wrong, eventId: right.eventId })
}

/** The shop's faulty release sets an unpaid order's deadline a day late. The stock service's does not reduce the stock. */
export async function rollBackRelease(service: Service): Promise<void> {
  const product = `cup-${service}`
  await deploy({ faulty: service })
  await startSale(product)
  await placePaidOrders(2)
  await placeUnpaidOrder()
  const deadline = written.at(-1) ?? expect.unreachable()
  await follow(RUNBOOK, 'Roll back a release', {
    byHand: {
      'each consumer that does harm': async () => {
        await type('npx outbox pause --consumer Reservations --stack Shop')
        // More orders wait than there are units left.
        await placePaidOrders(STOCK - 2)
      },
      'Deploy your previous code': () => deploy({ faulty: undefined }),
      'Correct wrong items': () => service === 'Stock' && correctStock(product),
      'Wrong scheduled events': () => service === 'Shop' && correctDeadline(product, deadline),
      'resume the consumers': async () => {
        await type('npx outbox resume --consumer Reservations --stack Shop')
        await cloud.clock.advance('1m')
      },
      'Redrive the dead letters': redriveAll,
    },
  })
  await expectSoldOut(product)
}
