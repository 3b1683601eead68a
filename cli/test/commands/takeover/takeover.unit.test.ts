import { BatchGetItemCommand } from '@aws-sdk/client-dynamodb'
import { QueryCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import { RegionInfo } from 'aws-cdk-lib/region-info'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it, onTestFinished } from 'vitest'
import { fenceTime } from '../../../../lib/store/row.js'
import { systemClock } from '../../../../lib/util/clock.js'
import { found } from '../../../../test/support/delivery/rows.js'
import { runChange } from '../../../commands/frame.js'
import { run } from '../../../commands/run.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'
import type { TakeoverOptions } from '../../../commands/takeover/options.js'
import { TAKEOVER_PRINTER } from '../../../commands/takeover/report.js'
import { takeOverRows } from '../../../commands/takeover/take-over-rows.js'
import { takeover as takeoverOperation } from '../../../commands/takeover/takeover.js'

const OUTBOX = {
  name: 'shop',
  tableName: 'table',
  keys: { partitionKey: 'pk', sortKey: 'sk' },
  ttlAttribute: 'expiresAt',
  environment: {},
}
// Order#1 is in shard 27.
const SHARD = 'eu-west-1#27'
const DUE = '2026-03-01T00:00:00.000Z#0badcafe'

interface Row {
  readonly id: string
  readonly owner: string
  readonly due?: string
  /** What a consistent read returns, if the index is out of date. Null means that the row is gone. */
  readonly now?: { readonly obStatus?: string; readonly obShard?: string; readonly obDue: string } | null
  readonly pk?: string
}

interface Write {
  readonly id: string
  readonly shard: string
  readonly due: string
  readonly conditions: readonly string[]
}

/** Mocks a table whose index returns these rows. `errorOf` names the error of a write, which otherwise succeeds. */
function setUp(
  rows: readonly Row[],
  errorOf: (id: string, tries: number) => string | undefined = () => undefined,
) {
  const clients = awsClients({ region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } })
  onTestFinished(clients.close)
  const table = mockClient(clients.documents)
  const writes: Write[] = []
  const stored = new Map<string, Row['now']>(rows.map(({ id, now }) => [id, now]))
  table.on(QueryCommand).callsFake(({ ExpressionAttributeValues: values, Select }) => {
    const Items = rows
      .filter(({ owner }) => `${owner}#${SHARD}` === values[':shard'])
      .map(({ id, due = DUE, pk = 'OUTBOX#Order#1' }) => ({
        pk,
        sk: id,
        obShard: values[':shard'],
        obDue: due,
      }))
    return Select === 'COUNT' ? { Count: Items.length } : { Items }
  })
  table.on(UpdateCommand).callsFake(({ Key, ExpressionAttributeValues: values }) => {
    const [shard, due, ...conditions] = Object.values<string>(values)
    writes.push({ id: Key.sk, shard: shard ?? '', due: due ?? '', conditions })
    const name = errorOf(Key.sk, writes.filter(({ id }) => id === Key.sk).length)
    if (name === 'response lost')
      stored.set(Key.sk, { obStatus: 'PENDING', obShard: shard, obDue: due ?? '' })
    if (name !== undefined)
      throw Object.assign(new Error(name), {
        name: name === 'response lost' ? 'ConditionalCheckFailedException' : name,
      })
    return {}
  })
  table.on(BatchGetItemCommand).callsFake(({ RequestItems }) =>
    found(
      'table',
      RequestItems.table.Keys.flatMap(
        ({ pk: { S: pk }, sk: { S: sk } }: Record<'pk' | 'sk', { S: string }>) => {
          const now = stored.get(sk)
          return now ? [{ pk, sk, ...now }] : []
        },
      ),
    ),
  )
  return {
    clients,
    writes,
    takeover: async (options: Partial<TakeoverOptions> = {}) => {
      const out: string[] = []
      const error: string[] = []
      const flags: TakeoverOptions = { from: 'eu-west-1', yes: true, json: true, ...options }
      const code = await runChange(takeoverOperation(clients, OUTBOX, flags), TAKEOVER_PRINTER, flags, {
        out: (line) => out.push(line),
        error: (line) => error.push(line),
      })
      return {
        code,
        out,
        error,
        report: options.json === undefined && out[0] ? JSON.parse(out[0]) : undefined,
      }
    },
  }
}

const CONDITION_FAILED = 'ConditionalCheckFailedException'

describe('takeover', () => {
  it('makes pending rows due now in event order, and keeps the owner and due time of the others', async () => {
    const later = '2027-03-01T00:00:00.000Z#0badcafe'
    const owners = ['S', 'N', 'D', 'A'].map((owner) => ({ id: owner, owner, due: later }))
    const { writes, takeover } = setUp([
      { id: '0003', owner: 'P' },
      { id: '0002', owner: 'R', due: DUE },
      { id: '0001', owner: 'R', due: later },
      ...owners,
    ])
    const { code, report } = await takeover()
    expect(code).toBe(0)
    expect(report).toEqual({
      outbox: 'shop',
      from: 'eu-west-1',
      to: 'us-east-1',
      lost: 0,
      failed: 0,
      isWhole: true,
      failures: [],
      taken: { pending: 3, retrying: 2, scheduled: 1, dead: 2, noticesWaiting: 1, waitingForArchive: 1 },
      atMostTwice: 4,
    })
    const waiting = writes.filter(({ shard }) => shard.startsWith('R#'))
    expect(waiting.map(({ id, shard }) => [id, shard])).toEqual(
      ['0001', '0002', '0003'].map((id) => [id, 'R#us-east-1#27']),
    )
    const [first = 0, second = 0, third = 0] = waiting.map(({ due }) => fenceTime(due))
    expect(Math.abs(first - Date.now())).toBeLessThan(60_000)
    expect(second).toBeGreaterThan(first)
    expect(third).toBeGreaterThan(second)
    for (const { id } of owners) {
      const write = writes.find((one) => one.id === id)
      expect(write?.shard).toBe(`${id}#us-east-1#27`)
      expect(fenceTime(write?.due ?? '')).toBe(fenceTime(later))
      expect(write?.due).not.toBe(later)
    }
    const statuses = Object.fromEntries(writes.map(({ id, conditions }) => [id, conditions]))
    expect(statuses['0003']).toEqual(['PENDING', `P#${SHARD}`, DUE])
    expect(statuses['N']).toEqual(['DEAD', `N#${SHARD}`, later])
    expect(statuses['A']).toEqual(['PUBLISHED', `A#${SHARD}`, later])
  })

  it('re-reads a row that differs from the index, and skips it if it has left the old Region', async () => {
    const newer = '2026-03-01T00:05:00.000Z#12345678'
    const { writes, takeover } = setUp(
      [
        { id: 'changed', owner: 'P', now: { obStatus: 'PENDING', obShard: `R#${SHARD}`, obDue: newer } },
        { id: 'published', owner: 'P', now: { obStatus: 'PUBLISHED', obDue: DUE } },
        { id: 'ours', owner: 'P', now: { obStatus: 'PENDING', obShard: 'R#us-east-1#27', obDue: newer } },
        { id: 'gone', owner: 'P', now: null },
        { id: 'changing', owner: 'S', now: { obStatus: 'PENDING', obShard: `S#${SHARD}`, obDue: newer } },
        { id: 'retried', owner: 'R' },
      ],
      (id, tries) => {
        if (id === 'retried') return 'response lost'
        return id === 'changed' && tries === 2 ? undefined : CONDITION_FAILED
      },
    )
    const { code, report } = await takeover()
    expect(code).toBe(1)
    expect(report).toMatchObject({
      lost: 3,
      failed: 1,
      isWhole: true,
      taken: { pending: 2, retrying: 2, scheduled: 0 },
      failures: [{ errorCode: 'KeepsChanging', eventId: 'changing' }],
    })
    expect(writes.filter(({ id }) => id === 'changed').at(-1)?.conditions).toEqual([
      'PENDING',
      `R#${SHARD}`,
      newer,
    ])
  })

  it('reports a row whose status was removed as edited', async () => {
    const { takeover } = setUp(
      [{ id: 'a', owner: 'P', now: { obShard: `P#${SHARD}`, obDue: DUE } }],
      () => CONDITION_FAILED,
    )
    const { report } = await takeover()
    expect(report.failures).toMatchObject([{ errorCode: 'EditedRow', eventId: 'a' }])
  })

  it('continues past rows that cannot be written, and stops if a whole page fails', async () => {
    const rows: Row[] = [
      { id: 'a', owner: 'R' },
      { id: 'b', owner: 'R', pk: 'NO#ROW' },
      { id: 'c', owner: 'P' },
    ]
    const { takeover } = setUp(rows, (id) => (id === 'a' ? 'InternalServerError' : undefined))
    const { code, report } = await takeover()
    expect(code).toBe(1)
    expect(report).toMatchObject({
      isWhole: true,
      failed: 2,
      taken: { pending: 1, retrying: 0 },
      failures: [{ errorCode: 'EditedRow' }, { errorCode: 'InternalServerError', eventId: 'a' }],
    })
    const many = Array.from({ length: 100 }, (_, place): Row => ({ id: `${place}`, owner: 'R' }))
    const down = await setUp([...many, { id: 'last', owner: 'P' }], () => 'InternalServerError').takeover()
    expect({ code: down.code, report: down.report }).toMatchObject({
      code: 1,
      report: { isWhole: false, failed: 100, taken: { pending: 0 } },
    })
    await expect(setUp(rows, () => 'AccessDeniedException').takeover()).rejects.toThrow('AccessDenied')
  })

  it('stops after the current page when interrupted', async () => {
    const { clients, writes } = setUp([
      { id: 'a', owner: 'R' },
      { id: 'b', owner: 'P' },
    ])
    const options = { from: 'eu-west-1', to: 'us-east-1', clock: systemClock, onPage: () => undefined }
    const interrupted = await takeOverRows(clients, OUTBOX, {
      ...options,
      isInterrupted: () => writes.length > 0,
    })
    expect(interrupted).toMatchObject({ isWhole: false, taken: new Map([['R', 1]]) })
  })

  it('needs confirmation, rejects the current Region as --from, and changes nothing in a dry run', async () => {
    const { writes, takeover } = setUp([{ id: 'a', owner: 'P' }])
    await expect(takeover({ yes: undefined })).rejects.toThrow('Use --yes')
    await expect(takeover({ from: 'us-east-1' })).rejects.toThrow('Expected `--from` to be another Region')
    const { code, out } = await takeover({ dryRun: true })
    expect({ code, out: out.map((line) => JSON.parse(line)) }).toMatchObject({
      code: 0,
      out: [{ dryRun: true, rows: { pending: 1 }, isWhole: true, atMostTwice: 1 }],
    })
    expect(writes).toEqual([])
  })

  it.each([{}, { dryRun: true }] as const)(
    'fails without asking if no row belongs to that Region (%j)',
    async (options) => {
      const { code, out, error } = await setUp([]).takeover({ yes: undefined, ...options })
      expect(code).toBe(1)
      expect(out.map((line) => JSON.parse(line))).toMatchObject([{ isWhole: true, atMostTwice: 0 }])
      expect(error).toEqual([
        expect.stringMatching(/^Nothing was found: .* eu-west-1.*Check the Region's name\. .* delivered$/),
      ])
    },
  )

  it('accepts every AWS Region in every partition', async () => {
    const names = RegionInfo.regions.map(({ name }) => name)
    expect(names).toEqual(expect.arrayContaining(['eusc-de-east-1', 'us-gov-west-1', 'cn-north-1']))
    for (const name of names) {
      const lines: string[] = []
      const add = (line: string): void => void lines.push(line)
      // Flags are checked in order. So an error about the last one shows that --from passed, without a call to AWS.
      expect(await run(['takeover', '--from', name, '--stack'], { out: add, error: add })).toBe(2)
      expect(lines.join('\n')).toContain("option '--stack <name>' argument missing")
    }
  })
})
