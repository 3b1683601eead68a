import { inspect } from 'node:util'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { marshall } from '@aws-sdk/util-dynamodb'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Transaction } from '../../lib/outbox/transaction.js'
import { anythingGoes } from '../support/events.js'
import { canceled, type OutboxSetup, rawClient, setUpOutbox } from '../support/mocked-outbox.js'

/** Adds four actions, then an event. DynamoDB lists its cancellation reasons in this order. */
function work(tx: Transaction): string {
  tx.check({ Key: { pk: 'a', sk: '1' }, ConditionExpression: 'attribute_exists(pk)' })
  tx.update({ TableName: 'users', Key: { id: 1 }, UpdateExpression: 'REMOVE x' })
  tx.put({ Item: { pk: 'a', sk: '3' } })
  tx.delete({ Key: { pk: 'a', sk: '4' } })
  tx.publish(anythingGoes.create({ aggregateId: '1', data: {} }))
  return 'done'
}

function setUpFailing(error: unknown, options?: Parameters<typeof setUpOutbox>[0]): OutboxSetup {
  const setup = setUpOutbox(options)
  setup.dynamodb.rejects(error as Error)
  return setup
}

describe('CONDITION_FAILED', () => {
  it('names the action, includes the current item, and is not retried', async () => {
    const item = { id: 1, name: 'Ann', tags: new Set(['x']), version: 7 }
    const cause = canceled(
      'None',
      { Code: 'ConditionalCheckFailed', Item: marshall(item) },
      'None',
      'None',
      'None',
    )
    const { outbox, requests, waits } = setUpFailing(cause)
    await expect(outbox.transact(work)).rejects.toMatchObject({
      name: 'OutboxError',
      code: 'CONDITION_FAILED',
      message:
        'The condition of action 1 (Update in table `users`) failed (see `details.item` for the current item); nothing was written',
      details: { path: 'actions[1]', action: 1, item },
      cause,
    })
    expect(requests()).toHaveLength(1)
    expect(waits).toEqual([])
  })

  it.each([
    [0, 'action 0 (ConditionCheck in table `orders`)'],
    [1, 'action 1 (Update in table `users`)'],
    [2, 'action 2 (Put in table `orders`)'],
    [3, 'action 3 (Delete in table `orders`)'],
  ])('says that the item of action %i does not exist', async (action, named) => {
    const { outbox } = setUpFailing(
      canceled(
        ...Array.from({ length: 5 }, (_, index) => (index === action ? 'ConditionalCheckFailed' : 'None')),
      ),
    )
    const error = await outbox.transact(work).catch((thrown: unknown) => thrown)
    expect(error).toMatchObject({
      code: 'CONDITION_FAILED',
      message: `The condition of ${named} failed and there is no such item; nothing was written`,
      details: { path: `actions[${action}]`, action, item: undefined },
    })
  })

  it('can include the item, because every action asks for it', async () => {
    const { outbox, requests } = setUpOutbox()
    await outbox.transact(work)
    const actions =
      requests()[0]
        ?.items.slice(0, 4)
        .flatMap((item) => Object.values(item)) ?? []
    expect(actions.map((action) => action.ReturnValuesOnConditionCheckFailure)).toEqual(
      Array(4).fill('ALL_OLD'),
    )
  })

  it('does not say that the item is missing if the caller did not ask for it', async () => {
    const { outbox } = setUpFailing(canceled('ConditionalCheckFailed'))
    const write = outbox.transact((tx) =>
      tx.delete({ Key: { pk: 'a', sk: 'b' }, ReturnValuesOnConditionCheckFailure: 'NONE' }),
    )
    await expect(write).rejects.toMatchObject({
      message: 'The condition of action 0 (Delete in table `orders`) failed; nothing was written',
    })
  })

  it("unmarshalls the item with the client's options", async () => {
    const client = DynamoDBDocumentClient.from(rawClient(), { unmarshallOptions: { wrapNumbers: String } })
    client.middlewareStack.addRelativeTo(
      () => async () => {
        throw canceled({ Code: 'ConditionalCheckFailed', Item: { n: { N: '12345678901234567890.5' } } })
      },
      { relation: 'before', toMiddleware: 'serializerMiddleware', name: 'refuse' },
    )
    const { outbox } = setUpOutbox({ client })
    await expect(outbox.transact((tx) => tx.delete({ Key: { pk: 'a', sk: 'b' } }))).rejects.toMatchObject({
      details: { item: { n: '12345678901234567890.5' } },
    })
  })

  it('is still thrown if the item has a number that JavaScript cannot represent', async () => {
    const { outbox } = setUpFailing(
      canceled({
        Code: 'ConditionalCheckFailed',
        Item: { n: { N: '12345678901234567890.5' }, text: { S: 'x' } },
      }),
    )
    const write = outbox.transact((tx) => tx.delete({ Key: { pk: 'a', sk: 'b' } }))
    await expect(write).rejects.toMatchObject({
      code: 'CONDITION_FAILED',
      details: { item: { n: { value: '12345678901234567890.5' }, text: 'x' } },
    })
  })

  it('does not show the item when it is logged', async () => {
    const Item = { pk: { S: 'X' }, iban: { S: 'SECRET' } }
    const { outbox } = setUpFailing(canceled({ Code: 'ConditionalCheckFailed', Item }))
    const error = await outbox
      .transact((tx) => tx.put({ Item: { pk: 'X', sk: 'X' } }))
      .catch((thrown: unknown) => thrown)
    expect(error).toMatchObject({ code: 'CONDITION_FAILED', details: { item: { iban: 'SECRET' } } })
    // Loggers and Lambda's runtime print an error's enumerable members and its cause.
    expect(inspect(error, { depth: 10 }) + JSON.stringify(error)).not.toContain('SECRET')
  })

  it('takes priority over a conflict in another action', async () => {
    const { outbox, requests } = setUpFailing(
      canceled('TransactionConflict', 'None', 'ConditionalCheckFailed', 'None', 'None'),
    )
    await expect(outbox.transact(work)).rejects.toMatchObject({
      code: 'CONDITION_FAILED',
      details: { action: 2 },
    })
    expect(requests()).toHaveLength(1)
  })
})

describe('other failures of a commit', () => {
  it.each([
    ['ValidationError', 1],
    ['ItemCollectionSizeLimitExceeded', 1],
    ['AccessDenied', 1],
    // These are temporary, so they are retried.
    ['ThrottlingError', 6],
    ['ProvisionedThroughputExceeded', 6],
  ])("throws the SDK's error for %s, and adds the action to its message", async (code, tries) => {
    const cause = canceled('None', 'None', 'None', code, 'None')
    const { outbox, requests } = setUpFailing(cause)
    const error = await outbox.transact(work).catch((thrown: unknown) => thrown)
    expect(error).toBe(cause)
    expect(cause.message).toBe(
      `Transaction cancelled, please refer cancellation reasons for specific reasons [None, None, None, ${code}, None]; action 3 (Delete in table \`orders\`): ${code}: why: ${code}`,
    )
    expect(requests()).toHaveLength(tries)
  })

  it('does not retry if one reason is permanent and another is temporary', async () => {
    const { outbox, requests } = setUpFailing(
      canceled('ThrottlingError', 'ValidationError', 'None', 'None', 'None'),
    )
    await expect(outbox.transact(work)).rejects.toMatchObject({ name: 'TransactionCanceledException' })
    expect(requests()).toHaveLength(1)
  })

  it.each([
    'AccessDeniedException',
    'ResourceNotFoundException',
    'IdempotentParameterMismatchException',
    'TimeoutError',
  ])('throws %s unchanged, without a retry', async (name) => {
    const cause = Object.assign(new Error('as AWS says it'), { name })
    const { outbox, requests } = setUpFailing(cause)
    const error = await outbox.transact(work).catch((thrown: unknown) => thrown)
    expect(error).toBe(cause)
    expect(cause.message).toBe('as AWS says it')
    expect(requests()).toHaveLength(1)
  })

  it("throws the SDK's error for a cancellation without reasons", async () => {
    const cause = canceled()
    const { outbox } = setUpFailing(cause)
    await expect(outbox.transact(work)).rejects.toBe(cause)
  })
})

const conflict = canceled('None', 'TransactionConflict')
const inProgress = Object.assign(new Error('in progress'), { name: 'TransactionInProgressException' })
const event = anythingGoes.create({ aggregateId: '1', data: {} })

function write(
  outbox: ReturnType<typeof setUpOutbox>['outbox'],
  ran: () => void = () => undefined,
): Promise<string> {
  return outbox.transact((tx) => {
    ran()
    tx.put({ Item: { pk: 'a', sk: 'b' } })
    tx.publish(event)
    return 'result'
  })
}

describe('a conflict with another transaction', () => {
  it.each([
    ['TransactionConflict', conflict],
    ['TransactionInProgressException', inProgress],
    ['a conflict and throttling together', canceled('ThrottlingError', 'TransactionConflict')],
  ])('is retried with the same request and token: %s', async (_, error) => {
    const { outbox, dynamodb, requests, waits } = setUpOutbox()
    dynamodb.rejectsOnce(error).rejectsOnce(error).resolves({})
    let runs = 0
    const result = await write(outbox, () => {
      runs += 1
    })
    expect(result).toBe('result')
    expect(runs).toBe(1)
    const sent = requests()
    expect(sent).toHaveLength(3)
    expect(sent[0]?.token).toMatch(/^[0-9a-f-]{36}$/)
    expect(sent.map((request) => JSON.stringify(request))).toEqual(Array(3).fill(JSON.stringify(sent[0])))
    // The backoffs are 25 ms and 50 ms. Half of each is fixed, and the other half is multiplied by 0.5.
    expect(waits).toEqual([18.75, 37.5])
  })

  it('throws CONFLICT after six tries', async () => {
    const { outbox, dynamodb, requests, waits } = setUpOutbox({ random: () => 0 })
    dynamodb.rejects(conflict)
    await expect(write(outbox)).rejects.toMatchObject({
      code: 'CONFLICT',
      message:
        'Another transaction was writing the item of action 1 (Put in table `orders`), and all retries failed; nothing was written. Run the operation again',
      details: { path: 'actions[1]', action: 1 },
      cause: conflict,
    })
    expect(new Set(requests().map(({ token }) => token)).size).toBe(1)
    expect(requests()).toHaveLength(6)
    expect(waits).toEqual([12.5, 25, 50, 100, 200])
  })

  it("throws the SDK's error if a transaction with the same token is still in progress after six tries", async () => {
    const { outbox, dynamodb, requests } = setUpOutbox()
    dynamodb.rejects(inProgress)
    await expect(write(outbox)).rejects.toBe(inProgress)
    expect(requests()).toHaveLength(6)
  })

  it('cannot be confused with another call, because each call gets a new token', async () => {
    const { outbox, requests } = setUpOutbox()
    await write(outbox)
    await write(outbox)
    const [one, other] = requests()
    expect(one?.token).not.toBe(other?.token)
  })

  it('waits a random time between half and all of the backoff', async () => {
    await fc.assert(
      fc.property(fc.double({ min: 0, max: 0.999, noNaN: true }), async (random) => {
        const { outbox, dynamodb, waits } = setUpOutbox({ random: () => random })
        dynamodb.rejects(conflict)
        await write(outbox).catch(() => undefined)
        expect(waits).toHaveLength(5)
        for (const [index, wait] of waits.entries()) {
          const full = 25 * 2 ** index
          expect(wait).toBeGreaterThanOrEqual(full / 2)
          expect(wait).toBeLessThan(full)
        }
      }),
      { numRuns: 20 },
    )
  })
})
