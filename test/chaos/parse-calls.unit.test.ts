import { marshall } from '@aws-sdk/util-dynamodb'
import { describe, expect, it } from 'vitest'
import { notice } from '../../lib/dead-letter/notice.js'
import { DEFAULT_KEYS } from '../../lib/environment.js'
import { newRow } from '../../lib/store/row.js'
import { TransitionStatements } from '../../lib/store/transition-writes.js'
import { TRANSITIONS, type TransitionName, type TransitionValues } from '../../lib/store/transitions.js'
import { makeDeath } from '../support/delivery/dead-letters.js'
import { thingHappened } from '../support/events.js'
import { committedEvents, eventIdOf, eventIdOfNotice, markedEvents, sentEvents } from './parse-calls.js'

// The chaos run parses the outbox's raw calls. If their format changes, these tests fail. Otherwise the run could
// silently allow too many duplicates.

const VALUES: TransitionValues = {
  seenStatus: 'PENDING',
  seenShard: 'j',
  seenDue: 'a',
  newDue: 'b',
  newShard: 'c',
  publishedAt: 'd',
  expiresAt: 1,
  diedAt: 'e',
  deaths: 1,
  attempts: 1,
  failedAt: 'f',
  error: 'g',
  claims: 1,
  redrivenAt: 'h',
  redrivenBy: 'i',
}
const LAYOUT = { tableName: 'Table', keys: DEFAULT_KEYS, ttlAttribute: 'expiresAt' }

function statementFor(transition: TransitionName, eventId: string): Readonly<Record<string, unknown>> {
  const key = { partition: 'OUTBOX#Thing#1', sort: eventId }
  const { Statement, Parameters } = new TransitionStatements(LAYOUT).of(TRANSITIONS[transition], key, VALUES)
  return { Statement, Parameters: Parameters.map((value) => marshall({ value })['value']) }
}

const bytes = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value))

describe("parsing the outbox's calls", () => {
  it("committedEvents finds the event rows among a transaction's items", () => {
    const event = thingHappened.create({ aggregateId: '1', aggregateVersion: 3, data: { text: 'x' } })
    const origin = { keys: DEFAULT_KEYS, source: 's', region: 'r', now: 0, correlationId: 'c' }
    const row = newRow(event, { eventIndex: 0, eventCount: 1 }, origin)
    const items = [
      { Put: { Item: marshall({ pk: 'THING#1', sk: 'THING' }) } },
      { Put: { Item: marshall(row) } },
    ]
    expect(committedEvents({ TransactItems: [...items, { ConditionCheck: {} }] })).toEqual([
      [event.eventId, { aggregate: 'OUTBOX#Thing#1', detail: row['obDetail'], sequence: row['obSeq'] }],
    ])
    expect(eventIdOf(row['obDetail'] ?? '')).toBe(event.eventId)
  })

  it('markedEvents finds only the statements that mark a row as published', () => {
    const marks: readonly TransitionName[] = ['publish', 'publishForVerify', 'publishForArchive']
    const others = (Object.keys(TRANSITIONS) as TransitionName[]).filter((name) => !marks.includes(name))
    const Statements = [
      ...others.filter((name) => name !== 'redrive').map((name) => statementFor(name, name)),
      ...marks.map((name) => statementFor(name, name)),
    ]
    expect(markedEvents({ Statements })).toEqual(marks)
  })

  it('markedEvents counts a statement that succeeded or failed its condition, but not one that conflicted', () => {
    const Statements = ['a', 'b', 'c'].map((eventId) => statementFor('publish', eventId))
    const Responses = [
      {},
      { Error: { Code: 'ConditionalCheckFailed' } },
      { Error: { Code: 'TransactionConflict' } },
    ]
    expect(markedEvents({ Statements }, bytes({ Responses }))).toEqual(['a', 'b'])
  })

  it('sentEvents finds the accepted entries, without heartbeats', () => {
    const entry = (eventId: string): object => ({ Detail: JSON.stringify({ metadata: { eventId } }) })
    const Entries = [entry('a'), entry('b'), { Detail: '{}' }]
    const response = { Entries: [{ EventId: '1' }, { ErrorCode: 'InternalFailure' }, { EventId: '2' }] }
    expect(sentEvents({ Entries }, bytes(response))).toEqual(['a'])
  })

  it("eventIdOfNotice reads a dead-letter notice, and ignores Lambda's failure records", () => {
    const death = makeDeath()
    expect(eventIdOfNotice(notice(death, { tableName: 'Table' }).body)).toBe(death.row.identity.eventId)
    expect(eventIdOfNotice('{"DDBStreamBatchInfo":{}}')).toBeUndefined()
  })
})
