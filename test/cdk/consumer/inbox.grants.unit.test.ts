import { describe, expect, it } from 'vitest'
import {
  type ConsumerStackProps,
  ORDERED,
  setUpConsumerStack,
  TRANSACTIONAL,
} from '../../support/cdk/consumer-stack.js'
import { type Attempt, simulator } from '../simulated-iam.js'

const QUEUE = 'arn:aws:sqs:eu-west-1:111122223333:shipping'
const DEAD_LETTERS = 'arn:aws:sqs:eu-west-1:111122223333:shipping-dead-letters'
const ORDERS = 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders'
const INBOX = 'arn:aws:dynamodb:eu-west-1:111122223333:table/inbox'
const HANDLED = 'INBOX#Shipping#019a'
const TRANSACTION = 'TransactWriteItems'
const PROGRESS = 'INBOX-ORDER#Shipping#Order#1'

const simulateHandler = (props: ConsumerStackProps) =>
  simulator(setUpConsumerStack(props).template(), 'HandlerServiceRoleDefaultPolicy')

const QUEUE_REQUESTS: readonly Attempt[] = [
  { action: 'sqs:ReceiveMessage', resource: QUEUE },
  { action: 'sqs:DeleteMessage', resource: QUEUE },
  { action: 'sqs:ChangeMessageVisibility', resource: QUEUE },
  { action: 'sqs:GetQueueAttributes', resource: QUEUE },
]

describe('a handler without an inbox', () => {
  const plain = simulateHandler({})

  it.each(QUEUE_REQUESTS)('may call $action on its queue', async (attempt) => {
    expect(await plain(attempt)).toBe('Allowed')
  })

  it.each<[string, Attempt]>([
    ['send to its queue', { action: 'sqs:SendMessage', resource: QUEUE }],
    ['receive dead letters', { action: 'sqs:ReceiveMessage', resource: DEAD_LETTERS }],
    ['read the outbox', { action: 'dynamodb:GetItem', resource: ORDERS, keys: ['OUTBOX#Order#1'] }],
  ])('may not %s', async (_, attempt) => {
    expect(await plain(attempt)).toBe('ImplicitlyDenied')
  })
})

const inboxRequest = (action: string, keys?: readonly string[], enclosing?: string): Attempt => ({
  action: `dynamodb:${action}`,
  resource: INBOX,
  ...(keys === undefined ? {} : { keys }),
  ...(enclosing === undefined ? {} : { enclosing }),
})

const OTHER_KEYS = [
  'INBOX#Shipping2#019a',
  'INBOX#Billing#019a',
  'INBOX-ORDER#Billing#Order#1',
  'OUTBOX#Order#1',
  'ORDER#1',
]

describe("a handler with `effects: 'transaction'`", () => {
  const transactional = simulateHandler(TRANSACTIONAL)

  it.each<[string, Attempt]>([
    ['record an event in a transaction', inboxRequest('PutItem', [HANDLED], TRANSACTION)],
    ["record an aggregate's position in a transaction", inboxRequest('PutItem', [PROGRESS], TRANSACTION)],
    [
      'record an event and a position in one request',
      inboxRequest('PutItem', [HANDLED, PROGRESS], TRANSACTION),
    ],
    ['read its records in a batch', inboxRequest('BatchGetItem', [HANDLED, PROGRESS])],
  ])('may %s', async (_, attempt) => {
    expect(await transactional(attempt)).toBe('Allowed')
  })

  it.each<[string, Attempt]>([
    ['record an event outside a transaction', inboxRequest('PutItem', [HANDLED])],
    ['update a record in a transaction', inboxRequest('UpdateItem', [HANDLED], TRANSACTION)],
    ['record an event in a read transaction', inboxRequest('PutItem', [HANDLED], 'TransactGetItems')],
    ['delete a record', inboxRequest('DeleteItem', [HANDLED], TRANSACTION)],
    [
      "read another consumer's record in a batch with its records",
      inboxRequest('BatchGetItem', [HANDLED, 'INBOX#Billing#019a']),
    ],
    ['read a batch without known keys', inboxRequest('BatchGetItem')],
    ['scan', inboxRequest('Scan')],
  ])('may not %s', async (_, attempt) => {
    expect(await transactional(attempt)).toBe('ImplicitlyDenied')
  })

  it.each(OTHER_KEYS)('may not touch %s', async (key) => {
    for (const attempt of [
      inboxRequest('PutItem', [key], TRANSACTION),
      inboxRequest('UpdateItem', [key], TRANSACTION),
      inboxRequest('BatchGetItem', [key]),
    ])
      expect(await transactional(attempt)).toBe('ImplicitlyDenied')
  })
})

describe("a handler with `effects: 'outside'`", () => {
  const outside = simulateHandler({ definition: { effects: 'outside' } })

  it.each(['GetItem', 'PutItem', 'UpdateItem', 'DeleteItem'])(
    'may call %s on its records',
    async (action) => {
      expect(await outside(inboxRequest(action, [HANDLED]))).toBe('Allowed')
    },
  )

  it.each([...OTHER_KEYS, PROGRESS])('may not touch %s', async (key) => {
    for (const action of ['GetItem', 'PutItem', 'UpdateItem', 'DeleteItem'])
      expect(await outside(inboxRequest(action, [key]))).toBe('ImplicitlyDenied')
  })

  it('may not read records in a batch', async () => {
    expect(await outside(inboxRequest('BatchGetItem', [HANDLED]))).toBe('ImplicitlyDenied')
  })
})

it('the handler of an ordered consumer may send dead letters, but not delete records or send to its queue', async () => {
  const holding = simulateHandler(ORDERED)
  expect(await holding({ action: 'sqs:SendMessage', resource: DEAD_LETTERS })).toBe('Allowed')
  expect(await holding(inboxRequest('DeleteItem', [HANDLED]))).toBe('ImplicitlyDenied')
  expect(await holding({ action: 'sqs:SendMessage', resource: QUEUE })).toBe('ImplicitlyDenied')
})
