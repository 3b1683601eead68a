// Three processes handle one queue against a real engine. Each of their calls can meet a fault that the seed chooses.

import { DynamoDBDocument, GetCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it, vi } from 'vitest'
import { createConsumer, type OutboxEvent } from '../../../lib/index.js'
import { eventBridgeEvent, sqsEvent } from '../../../lib/testing/index.js'
import { seededRandom } from '../../../local/cloud/time/seeded-random.js'
import { SEED } from '../../../local/test/support/seed.js'
import { useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { orderPaid } from '../../support/events.js'
import { FakeClock } from '../../support/fake-clock.js'
import { canceled } from '../../support/mocked-outbox.js'
import { capturedOutput } from '../../support/output.js'
import { add, defineTotals, type Handler } from './set-up.js'

const engine = useDynamoDbEngine()
const output = capturedOutput()
const { Key } = add(0)
const POISON = ['order-17', 'order-90']
/** A poison event is given up after so many receives. */
const MAX_RECEIVES = 12

const HANDLERS: Record<string, Handler> = {
  ADD: (events, tx) => tx.update(add(events.reduce((sum, { data }) => sum + data.cents, 0))),
  'tx.get': async (events, tx) => {
    const { n = 0 } = (await tx.get<{ n: number }>({ Key })) ?? {}
    tx.put({ Item: { ...Key, n: events.reduce((sum, { data }) => sum + data.cents, n) } })
  },
}

interface Queued {
  readonly event: OutboxEvent
  receives: number
}

it.each(Object.entries(HANDLERS))(
  'a total by %s is exact after duplicates, poison events, conflicts, lost responses and kills',
  async (_, handle) => {
    const table = await engine.table()
    vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', table.tableName)
    const random = seededRandom(SEED)
    const events = Array.from({ length: 200 }, (_, index) =>
      orderPaid.create({ aggregateId: `order-${index}`, data: { cents: 1 + index ** 2, currency: 'EUR' } }),
    )
    // A copy is close to its event, so that two processes often race for it.
    const queue: Queued[] = events
      .flatMap((event, index) => Array(random() < 0.5 ? 2 : 1).fill({ event, index }))
      .map(({ event, index }) => ({ event, receives: 0, place: index + 30 * random() }))
      .sort((one, other) => one.place - other.place)
    // Each kind comes in turn, so that every seed has them all.
    const FAULTS = ['conflict', 'lost response', 'kill before', 'kill after']
    let commits = 0

    /** Returns the indexes of the failed messages. A killed process gives no response, so all of them come again. */
    function invoke(batch: Queued[]): Promise<number[]> {
      return new Promise((resolve, reject) => {
        const die = (): Promise<never> => {
          resolve([...batch.keys()])
          return new Promise(() => undefined)
        }
        const client = DynamoDBDocument.from(table.client as never)
        const send = table.client.send.bind(table.client)
        client.send = (async (command: { input: { TransactItems?: object[] } }) => {
          const isCommit = command.input.TransactItems?.some((item) => 'Put' in item)
          const fault = isCommit && ++commits % 4 === 0 ? FAULTS[(commits / 4) % FAULTS.length] : undefined
          if (fault === 'conflict') throw canceled('TransactionConflict')
          if (fault === 'kill before') return die()
          const response = await send(command as never)
          if (fault === 'lost response') throw new Error('socket hang up')
          return fault === 'kill after' ? die() : response
        }) as never
        const poisoned: Handler = (run, tx) => {
          if (run.some(({ aggregateId }) => POISON.includes(aggregateId))) throw new Error('Poison')
          return handle(run, tx)
        }
        const Records = batch.flatMap(({ event, receives }, index) =>
          sqsEvent([eventBridgeEvent(event)], { attempt: receives }).Records.map((record) => ({
            ...record,
            messageId: String(index),
          })),
        )
        createConsumer(defineTotals(10), poisoned, { client, random, clock: new FakeClock() })({
          Records,
        }).then(
          ({ batchItemFailures }) =>
            resolve(batchItemFailures.map(({ itemIdentifier }) => Number(itemIdentifier))),
          reject,
        )
      })
    }

    async function poll(): Promise<void> {
      while (queue.length > 0) {
        const batch = queue.splice(0, 1 + Math.floor(20 * random()))
        for (const message of batch) message.receives += 1
        const failed = await invoke(batch)
        const isGivenUp = ({ event, receives }: Queued) =>
          POISON.includes(event.aggregateId) && receives >= MAX_RECEIVES
        queue.push(...batch.filter((message, index) => failed.includes(index) && !isGivenUp(message)))
      }
    }
    await Promise.all([poll(), poll(), poll()])

    const { Item } = await table.client.send(new GetCommand({ TableName: table.tableName, Key }))
    const good = events.filter(({ aggregateId }) => !POISON.includes(aggregateId))
    expect(Item?.['n']).toBe(good.reduce((sum, { data }) => sum + data.cents, 0))
    expect(commits, 'enough commits for each fault').toBeGreaterThan(4 * FAULTS.length)
    expect(output()).toContain('Skipped a duplicate event')
  },
)
