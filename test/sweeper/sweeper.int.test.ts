import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { GetCommand, PutCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import { OutboxStore } from '../../lib/store/outbox-store.js'
import { OwnerIndex } from '../../lib/store/owner-index.js'
import { idOf, keyOf } from '../support/delivery/rows.js'
import { ACCEPTED, each, INTERNAL, MALFORMED, REFUSED } from '../support/delivery/scripted-destination.js'
import { HOUR, idsOf, MINUTE, type SweeperSetup, setUpSweeper } from '../support/delivery/set-up-sweeper.js'
import { useDynamoDbEngine } from '../support/dynamodb-engine.js'

// The table is a real DynamoDB engine, but its index does not lag as it does on AWS. The tests rely on this behaviour
// of AWS: a PartiQL UPDATE whose WHERE fails returns ConditionalCheckFailed and changes nothing, a consistent
// BatchGetItem shows every confirmed write, and removing a missing attribute is not an error.
const engine = useDynamoDbEngine()

async function setUp() {
  const table = await engine.table()
  const { client, tableName: TableName } = table
  const setup = setUpSweeper({
    store: new OutboxStore(client, table),
    index: new OwnerIndex(client, table),
    tableName: TableName,
  })
  return Object.assign(setup, {
    table,
    /** Builds rows as `write` does, and puts them into the real table. */
    put: async (...[owner, ids, due, item]: Parameters<SweeperSetup['write']>) => {
      setup.write(owner, ids, due, item)
      for (const id of ids) await client.send(new PutCommand({ TableName, Item: setup.row(id) }))
    },
    get: async (id: string) => {
      const Key = { pk: keyOf(id).partition, sk: id }
      return (await client.send(new GetCommand({ TableName, Key, ConsistentRead: true }))).Item ?? {}
    },
  })
}

it('writes every outcome of a sweep to its row, and keeps other attributes', async () => {
  const setup = await setUp()
  await setup.put(OWNER.retry, ['a1', 'a2', 'a3', 'a4'], -MINUTE, { foreign: new Set(['x']) })
  await setup.put(OWNER.schedule, ['a5'], -MINUTE)
  await setup.put(OWNER.relay, ['a6'], -2 * HOUR)
  await setup.put(OWNER.notice, ['b1'], -HOUR, {
    obStatus: 'DEAD',
    obDiedAt: '2026-03-01T11:00:00.000Z#0badcafe',
    obError: 'Bad: x',
    obDeaths: 1,
  })
  setup.answer = each((event) => {
    if (idOf(event) === 'a2') return REFUSED
    if (idOf(event) === 'a3') return MALFORMED
    return idOf(event) === 'a4' ? INTERNAL : ACCEPTED
  })
  await setup.sweepInNewProcess()
  expect(setup.sent().sort()).toEqual(['a1', 'a5', 'a6'])
  const delivered = await setup.get('a1')
  expect(delivered).toMatchObject({ obStatus: 'PUBLISHED', foreign: new Set(['x']) })
  expect(delivered).not.toHaveProperty('obShard')
  const failed = await setup.get('a2')
  expect(failed).toMatchObject({ obStatus: 'PENDING', obAttempts: 1, foreign: new Set(['x']) })
  expect(failed).not.toHaveProperty('obClaims')
  expect(await setup.get('a3')).toMatchObject({ obStatus: 'DEAD', obDeaths: 1 })
  const postponed = await setup.get('a4')
  expect(postponed).not.toHaveProperty('obAttempts')
  expect(postponed).not.toHaveProperty('obClaims')
  expect(String((await setup.get('b1'))['obShard'])).toMatch(/^D/)
  expect(setup.sqs.commandCalls(SendMessageCommand)).toHaveLength(2)
})

it('sends each event once when two sweeps run concurrently', async () => {
  const setup = await setUp()
  const ids = [...idsOf('a', 15), ...idsOf('b', 15)]
  await setup.put(OWNER.retry, ids, -MINUTE)
  await Promise.all([setup.sweepInNewProcess(), setup.sweepInNewProcess()])
  // If both sweeps wrote to a row at the same moment, it may be left for a later sweep.
  setup.clock.advance(3 * MINUTE)
  await setup.sweepInNewProcess()
  expect([...setup.sent()].sort()).toEqual(ids)
  const { Items = [] } = await setup.table.client.send(
    new ScanCommand({ TableName: setup.table.tableName, ConsistentRead: true }),
  )
  expect(new Set(Items.map(({ obStatus }) => obStatus))).toEqual(new Set(['PUBLISHED']))
})

it("does not overwrite another sweep's outcomes after stalling past the lease", async () => {
  const setup = await setUp()
  await setup.put(OWNER.retry, ['a1', 'a2'], -MINUTE)
  setup.answer = each((event) => (idOf(event) === 'a1' ? REFUSED : ACCEPTED))
  let isFirst = true
  setup.beforeSend = async () => {
    if (!isFirst) return
    isFirst = false
    setup.clock.advance(3 * MINUTE)
    await setup.sweepInNewProcess()
  }
  await setup.sweepInNewProcess()
  // Both sweeps sent a2, but only the second sweep's failure of a1 counts.
  expect(setup.sent()).toEqual(['a2', 'a2'])
  expect(await setup.get('a1')).toMatchObject({ obStatus: 'PENDING', obAttempts: 1 })
  expect(await setup.get('a2')).toMatchObject({ obStatus: 'PUBLISHED' })
})

it('recognises a claim by its fence after the response was lost', async () => {
  const setup = await setUp()
  await setup.put(OWNER.retry, ['a1'], -MINUTE)
  setup.table.client.middlewareStack.add(
    (next, { commandName }) =>
      async (args) => {
        if (commandName === 'BatchExecuteStatementCommand' && isFirst) {
          isFirst = false
          setup.table.loseNextAnswer()
        }
        return next(args)
      },
    { step: 'initialize' },
  )
  let isFirst = true
  await setup.sweepInNewProcess()
  expect([isFirst, setup.sent()]).toEqual([false, ['a1']])
  expect(await setup.get('a1')).toMatchObject({ obStatus: 'PUBLISHED' })
})

it('delivers a row two minutes later if a sweep crashes after claiming it', async () => {
  const setup = await setUp()
  await setup.put(OWNER.retry, ['a1'], -MINUTE)
  setup.beforeSend = async () => {
    throw new Error('the process crashed')
  }
  await setup.sweepInNewProcess()
  expect(await setup.get('a1')).toMatchObject({ obStatus: 'PENDING', obClaims: 1 })
  setup.beforeSend = async () => undefined
  await setup.sweepInNewProcess()
  expect(setup.sent()).toEqual([])
  setup.clock.advance(2 * MINUTE)
  await setup.sweepInNewProcess()
  expect(setup.sent()).toEqual(['a1'])
  expect(await setup.get('a1')).toMatchObject({ obStatus: 'PUBLISHED' })
})
