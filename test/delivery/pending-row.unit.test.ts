import { describe, expect, it } from 'vitest'
import { orderRows, type PendingRow, readRow } from '../../lib/delivery/pending-row.js'
import { makeRow, outboxItem } from '../support/delivery/rows.js'

const KEY = { partition: 'OUTBOX#thing#a#b', sort: 'e1' }

describe('readRow', () => {
  it('returns the event byte for byte, with the history of its failures', () => {
    const trace = 'Root=1-67f2a4b1-0123456789abcdef01234567'
    const item: Record<string, unknown> = {
      ...outboxItem('a#b', 'e1'),
      obDetail: '{ "b": 1,\n "a": "\\u00e9" }',
      obSeq: '0000000000000001.00',
      obTrace: trace,
      obAttempts: 2,
      obDeaths: 1,
      obFailedAt: '2026-02-28T00:00:00.000Z',
    }
    expect(readRow(item, KEY)).toEqual({
      key: KEY,
      identity: { aggregateType: 'thing', aggregateId: 'a#b', eventId: 'e1' },
      shard: item['obShard'],
      due: item['obDue'],
      event: {
        id: 'e1',
        aggregate: 'thing#a#b',
        source: 'shop',
        type: 'ThingHappened',
        detail: item['obDetail'],
        time: '2026-03-01T11:59:59.000Z',
        traceHeader: trace,
      },
      sequence: '0000000000000001.00',
      attempts: 2,
      deaths: 1,
      claims: 0,
      failedAt: '2026-02-28T00:00:00.000Z',
      raw: item,
    })
  })

  it.each([
    ['belongs to a business item', { partition: 'ORDER#1', sort: 'x' }],
    ['has no aggregate', { partition: 'OUTBOX#', sort: 'x' }],
    ['has no aggregate type', { partition: 'OUTBOX##1', sort: 'x' }],
    ['has no event ID, in a table without a sort key', { partition: 'OUTBOX#thing#1' }],
  ])('returns undefined if the key %s', (_, key) => {
    expect(readRow(outboxItem('a', 'e1'), key)).toBeUndefined()
  })

  it.each(['obShard', 'obDue'])('returns undefined without a valid %s', (name) => {
    for (const value of [undefined, '', 5, null, ['P']])
      expect(readRow({ ...outboxItem('a', 'e1'), [name]: value }, KEY)).toBeUndefined()
  })

  it.each([undefined, 'x'.repeat(501), 'Root=1', 5])('drops an invalid trace header (case %#)', (obTrace) => {
    expect(makeRow({ id: 'e1', item: { obTrace } }).event).toMatchObject({ traceHeader: undefined })
  })

  it('reads the number of claims', () => {
    expect(
      readRow({ ...outboxItem('a', 'a1'), obClaims: 3 }, { partition: 'OUTBOX#thing#a', sort: 'a1' })?.claims,
    ).toBe(3)
  })

  it.each(['yesterday', '2026-02-30', 5, null])(
    'ignores %j as the time of the first failure',
    (obFailedAt) => {
      const key = { partition: 'OUTBOX#thing#a', sort: 'a1' }
      expect(readRow({ ...outboxItem('a', 'a1'), obFailedAt }, key)?.failedAt).toBeUndefined()
    },
  )

  it.each([-1, 1.5, Number.NaN, '3', null])('reads %o attempts as 0', (obAttempts) => {
    expect(makeRow({ id: 'e1', item: { obAttempts } }).attempts).toBe(0)
  })
})

describe('readRow, with an edited row', () => {
  const secret = 'SECRET-4711'
  it.each([
    ['obSource', undefined],
    ['obSource', ''],
    ['obSource', 5],
    ['obSource', 's'.repeat(257)],
    ['obSource', 'aws.ec2'],
    ['obType', undefined],
    ['obType', 't'.repeat(129)],
    ['obTime', undefined],
    ['obTime', 'yesterday'],
    ['obTime', '2026-13-01T00:00:00.000Z'],
    ['obTime', '1'],
    ['obTime', 'Mar 1 2026'],
    ['obTime', '2026-03-01'],
    ['obDetail', undefined],
    ['obDetail', ''],
    ['obDetail', `${secret} {`],
    ['obDetail', `["${secret}"]`],
    ['obDetail', `"${secret}"`],
    ['obDetail', 'null'],
    ['obDetail', '5'],
    ['obDetail', null],
    ['obDetail', `{"${secret}":"${'x'.repeat(1_000_000)}"}`],
  ])('names the invalid attribute without quoting the payload: %s (case %#)', (name, value) => {
    const row = makeRow({ id: 'e1', item: { [name]: value } })
    expect(row.event).toBeUndefined()
    expect(row.validationError?.code).toBe('InvalidRow')
    expect(row.validationError?.message).toMatch(`\`${name}\``)
    expect(row.validationError?.message).not.toMatch(secret)
    expect(row.raw[name]).toBe(value)
  })

  it('accepts a source and a type of the maximum length', () => {
    const item = { obSource: 's'.repeat(256), obType: 't'.repeat(128), obTime: '2026-03-01T00:00:00Z' }
    expect(makeRow({ id: 'e1', item }).validationError).toBeUndefined()
  })
})

/** `a2` is version 2 of the aggregate `a`; `a` has no version. */
const row = ([aggregateId, sequence]: string) =>
  ({ identity: { aggregateType: 'Order', aggregateId }, sequence }) as PendingRow

it.each([
  ['a2 a1', 'a1 a2'],
  ['a3 a a1 a2', 'a1 a a2 a3'],
  ['b2 a2 b a1 b1 a', 'b1 a1 b a2 b2 a'],
])(
  'orderRows sorts the versioned rows of each aggregate, and leaves other rows in place: %s',
  (given, sorted) => {
    expect(orderRows(given.split(' ').map(row))).toEqual(sorted.split(' ').map(row))
  },
)
