import { expect, it } from 'vitest'
import type { LocalCloud, RecordedCall } from '../../../../local/cloud/index.js'
import type { AwsClients } from '../../../commands/shared/aws/clients.js'
import { EventIds } from '../../../console/watch/event-ids.js'
import type { Lane } from '../../../console/watch/find-lanes.js'
import { Journeys } from '../../../console/watch/journeys.js'
import { FunctionCounts } from '../../../console/watch/resource-counts.js'
import { WatchedLane } from '../../../console/watch/watched-lane.js'

const consumer = { functionName: 'Mailer', path: 'Mailer', isTransactional: false }
const bodyOf = (eventId: string): string => JSON.stringify({ detail: { metadata: { eventId } } })

/** A consumer with the events `a` and `b`. Their messages and receipts are named after them. */
function setUp(changes: Partial<Lane> = {}) {
  const queues = { queued: ['a', 'b'], dead: [] as string[] }
  const peekQueues = async () =>
    [queues.queued, queues.dead].map((ids) => ids.map((id) => ({ messageId: `m-${id}`, body: bodyOf(id) })))
  const journeys = new Journeys()
  const lane = new WatchedLane(
    {
      name: 'Mail',
      targetArn: 'queue',
      routes: [],
      queue: { url: 'queue', deadLetterUrl: 'dead' },
      consumer,
      ...changes,
    },
    {
      clients: { sqs: { send: async () => ({}) } } as unknown as AwsClients,
      cloud: { clock: { now: () => 0 }, peekQueues } as unknown as LocalCloud,
      functions: new FunctionCounts(),
      journeys,
      ids: new EventIds(),
      tables: () => new Map([['table', { path: 'Table', keyNames: ['id'] }]]),
    },
  )
  for (const id of queues.queued) lane.onMatched(journeys.of(id).eventId, 'rule')
  const invocation = { functionName: 'Mailer', requestId: 'request', at: new Date(0) }
  const call = (operation: string, input: object, more: object = {}) =>
    lane.onCall({
      service: 'sqs',
      operation,
      input,
      at: new Date(0),
      caller: { kind: 'function', sourceArn: 'Mailer' },
      ...more,
    } as RecordedCall)
  const invoke = (payload: string) =>
    lane.onInvocation({ kind: 'begin', ...invocation, payloadBytes: 1, payload })
  const record = (id: string) => ({
    eventSourceARN: lane.lane.targetArn,
    body: bodyOf(id),
    messageId: `m-${id}`,
    receiptHandle: id,
    attributes: { MessageGroupId: 'group' },
  })
  return {
    lane,
    call,
    invoke,
    begin: (...ids: string[]) => invoke(JSON.stringify({ Records: ids.map(record) })),
    end: (result: object = {}) => lane.onInvocation({ kind: 'end', ...invocation, ...result }),
    logFailure: (eventId: string, functionName = 'Mailer') =>
      lane.onLogLine({
        functionName,
        line: JSON.stringify({
          outcome: 'failed',
          eventId,
          messageId: `m-${eventId}`,
          errorCode: 'NoSuchGuest',
        }),
      }),
    logLostWrite: (eventId: string) =>
      lane.onLogLine({
        functionName: 'Mailer',
        line: JSON.stringify({
          outcome: 'failed',
          eventId,
          errorCode: 'NO_TRANSACTION',
          message: 'An event has lost a write. If …',
        }),
      }),
    remove: (ReceiptHandle: string) =>
      call('DeleteMessageBatch', { QueueUrl: 'queue', Entries: [{ ReceiptHandle }] }),
    commit: (id: string, errorCode?: string) => {
      const Put = { TableName: 'table', Item: { id: { S: `INBOX#Mail#${id}` }, obHandledAt: { S: 'now' } } }
      call('TransactWriteItems', { TransactItems: [{ Put }] }, { service: 'dynamodb', errorCode })
    },
    move: (queued: string[], dead: string[]) => {
      Object.assign(queues, { queued, dead })
      return lane.refresh()
    },
    states: () => ['a', 'b'].map((id) => journeys.of(id).handlings.get('Mail')?.describe().state),
    steps: (id: string) => journeys.of(id).steps,
  }
}

const BOTH_FAILED = { response: '{"batchItemFailures":[{"itemIdentifier":"m-a"},{"itemIdentifier":"m-b"}]}' }

it('shows why a consumer failed, and which event SQS has moved to the dead-letter queue', async () => {
  const { begin, logFailure, end, move, states, steps } = setUp()
  for (const _ of [1, 2]) {
    begin('a', 'b')
    for (const id of ['a', 'b']) logFailure(id)
    logFailure('b', 'Another')
    end(BOTH_FAILED)
  }
  await move(['a'], ['b'])
  expect(states()).toEqual(['failing', 'gaveUp'])
  expect(steps('b')).toMatchObject([
    { text: 'Handed to Mail', times: 2 },
    { text: 'A try of Mail failed. NoSuchGuest', times: 2, isProblem: true },
    { text: 'In the dead-letter queue of Mail', times: 1, isProblem: true },
  ])
  await move(['a', 'b'], [])
  expect(states()).toEqual(['failing', 'waiting'])
})

it("shows the consumer's own dead letter as handled only after a redrive", () => {
  const { lane, begin, call, remove, states } = setUp()
  const deliver = (sourceArn: string) => {
    begin('a')
    call(
      'SendMessage',
      { QueueUrl: 'dead', MessageBody: bodyOf('a') },
      { caller: { kind: 'function', sourceArn } },
    )
    remove('a')
    return states()[0]
  }
  // Another consumer may share the dead-letter queue.
  expect([deliver('Mailer'), deliver('Another')]).toEqual(['gaveUp', 'handled'])
  expect(lane.state([])).toMatchObject({ consumer: { consumed: 1 }, errors: [] })
})

it('does not know the state of a message that was purged, or deleted after a failure', async () => {
  const { begin, logFailure, remove, move, states } = setUp()
  await move(['a', 'b'], [])
  expect(states()).toEqual(['waiting', 'waiting'])
  begin('a')
  logFailure('a')
  remove('a')
  await move([], [])
  expect(states()).toEqual(['unknown', 'unknown'])
})

it('does not know the state of the open events of a consumer that a deployment has removed', () => {
  const { lane, begin, commit, states } = setUp()
  begin('a', 'b')
  commit('a')
  lane.onRemoved()
  expect(states()).toEqual(['handled', 'unknown'])
})

it('ignores a look at the queues that a delivery has overtaken', async () => {
  const { begin, move, states } = setUp()
  const looking = move([], ['a', 'b'])
  begin('a')
  await looking
  expect(states()).toEqual(['waiting', 'gaveUp'])
})

it('blames a crash only on the events that have not committed', () => {
  const { lane, begin, commit, end, states } = setUp()
  begin('a', 'b')
  commit('a')
  commit('b', 'TransactionCanceledException')
  end({ errorType: 'Runtime.ExitError', errorMessage: 'exit status 1' })
  expect(states()).toEqual(['handled', 'failing'])
  expect(lane.state([]).errors).toMatchObject([
    { text: 'The function crashed: Runtime.ExitError: exit status 1', count: 1 },
  ])
})

it('shows an event that a transactional consumer left for a replay as skipped', () => {
  const { begin, commit, remove, states } = setUp({ consumer: { ...consumer, isTransactional: true } })
  begin('a', 'b')
  commit('a')
  for (const id of ['a', 'b']) remove(id)
  expect(states()).toEqual(['handled', 'skipped'])
})

it.each([
  ['queue', 'failing'],
  ['queue.fifo', 'waiting'],
])('shows a failure that only the response reports; in a %s, the next event is %s', (targetArn, next) => {
  const { begin, end, states } = setUp({ targetArn })
  begin('a', 'b')
  end(BOTH_FAILED)
  expect(states()).toEqual(['failing', next])
})

it('shows a write that was lost before or after the commit, even after another delivery', () => {
  const { begin, commit, logLostWrite, states } = setUp()
  begin('a', 'b')
  commit('a')
  for (const id of ['a', 'b']) logLostWrite(id)
  commit('b')
  begin('a', 'b')
  expect(states()).toEqual(['lostWrite', 'lostWrite'])
})

it('forgets the lost write of a try that did not commit', () => {
  const { begin, commit, logLostWrite, states } = setUp()
  begin('a', 'b')
  for (const id of ['a', 'b']) logLostWrite(id)
  begin('a')
  commit('a')
  expect(states()).toEqual(['handled', 'failing'])
})

it('counts a failing event whose journey is forgotten', () => {
  const { lane, begin, logFailure } = setUp()
  begin('old')
  logFailure('old')
  expect(lane.state([])).toMatchObject({ failing: 1, errors: [{ text: 'NoSuchGuest', events: [] }] })
})

it('follows a function that has no queue', () => {
  const route = {
    id: 'rule',
    busArn: 'bus',
    targetArn: 'function',
    matches: () => true,
    isMatchMetric: () => false,
  }
  const { invoke, end, states } = setUp({ queue: undefined, routes: [route] })
  invoke(bodyOf('a'))
  end()
  invoke(bodyOf('b'))
  end({ errorType: 'TypeError' })
  expect(states()).toEqual(['handled', 'failing'])
})
