// Runs a release's code, and collects what it stores. For a new format, save the result as `formats/<number>.json`.
import { vi } from 'vitest'
import { z } from 'zod'
import { copyInbox } from '../../cli/commands/recover/copy-inbox.js'
import { Tally } from '../../cli/commands/recover/tally.js'
import type { AwsClients } from '../../cli/commands/shared/aws/clients.js'
import type * as DropRecords from '../../cli/commands/shared/events/drop-records.js'
import type { EngineTable } from '../support/dynamodb-engine.js'
import {
  batchOf,
  changed,
  commit,
  context,
  DROP,
  type Engine,
  eager,
  type Item,
  inCents,
  items,
  lateTry,
  ledger,
  mailer,
  NOW,
  paid,
  type Recording,
  type Release,
  request,
  SKIP,
  withRetry,
  write,
} from './set-up-formats.js'

/** The commands' code for drops and skips. Releases have it since format 3. */
export type Commands = Pick<typeof DropRecords, 'putDropRecord' | 'putSkipRecord' | 'readRecords'>

export async function record(engine: Engine, release: Release, commands?: Commands): Promise<Recording> {
  const rows = await write(engine, release, [1, 1, 2])
  const table = await engine.table()
  let inProgress: Item = {}
  await mailer(release, table, async () => {
    inProgress = (await items(table))[0] ?? {}
  })(batchOf(rows.slice(0, 1)), context)
  const mixed = await write(engine, release, [2, undefined, 1])
  if (commands === undefined) return { rows, mixed, inProgress }
  const transformed = await commit(engine, release, [
    paid(release, inCents).create({ aggregateId: 'a', data: { total: 5 } }),
    paid(release, z.string().transform(Number)).create({ aggregateId: 'a', data: { total: '500' } }),
  ])
  const early = batchOf([...rows.slice(0, -1), ...(await write(engine, release, [3]))])
  const outbox = { name: 'things', ...table }
  return {
    rows,
    mixed,
    inProgress,
    transformed,
    holding: await stored(engine, (inbox) => ledger(release, inbox)(early, context)),
    operated: [commands.putDropRecord(outbox, DROP), commands.putSkipRecord(outbox, SKIP)].map(
      ({ Item = {} }) => Item,
    ),
    request: (await stored(engine, (inbox) => request(release, inbox, 1))).find(
      (item) => 'outboxItem' in item,
    ),
    tries: await lateTry(release, await engine.table(), rows),
  }
}

/** What an inbox's table holds since format 4. */
export async function recordMarks(
  engine: Engine,
  release: Release,
  rows: readonly Item[],
): Promise<Partial<Recording>> {
  const first = batchOf(rows.slice(0, 1))
  const failAsCopy = async (inbox: EngineTable): Promise<void> => {
    const consumer = ledger(release, inbox, [], { failing: 2 })
    await consumer(batchOf(rows.slice(-1)), context)
    await consumer(batchOf(rows.slice(0, -1)), context)
  }
  const withoutOrder = (inbox: EngineTable): Promise<unknown> => {
    vi.stubEnv('AWS_LAMBDA_INITIALIZATION_TYPE', 'on-demand').stubEnv(
      'OUTBOX_INBOX_TABLE_NAME',
      inbox.tableName,
    )
    const definition = release.defineConsumer('ledger', {
      events: [changed(release)],
      effects: 'transaction',
    })
    const consumer = release.createConsumer(
      definition,
      { Changed: () => undefined },
      { client: inbox.client },
    )
    vi.unstubAllEnvs()
    return consumer(first, context)
  }
  return {
    failing: await withRetry(() => stored(engine, failAsCopy)),
    unheld: await stored(engine, (inbox) => eager(release, inbox)(first, context)),
    unstarted: await stored(engine, (inbox) =>
      ledger(release, inbox, [], { start: 'here', failing: 1 })(first, context),
    ),
    unordered: await stored(engine, withoutOrder),
    recovered: await recovered(await engine.table()),
  }
}

/** Takes over the empty inbox of a consumer that was called `books`. */
async function recovered(table: EngineTable): Promise<Item[]> {
  const inbox = { ...table, ttlSeconds: 86_400 }
  const former = { kind: 'inbox', name: 'inbox:books', address: 'books', stack: 'Shop', leftAt: NOW } as const
  await copyInbox({
    clients: { documents: table.client } as AwsClients,
    leftover: { ...former, consumer: 'ledger', inboxes: { former: inbox, current: inbox } },
    now: NOW,
    tally: new Tally(),
    isInterrupted: () => false,
  })
  return items(table)
}

/** What `work` leaves in a new table, but the ordinary records of handled events. */
async function stored(engine: Engine, work: (table: EngineTable) => Promise<unknown>): Promise<Item[]> {
  const table = await engine.table()
  await work(table)
  const key = ({ sk, pk }: Item): string => `${sk} ${pk}`
  return (await items(table))
    .filter((item) => !('obHandledAt' in item))
    .toSorted((a, b) => key(a).localeCompare(key(b)))
}

/** Hides the IDs, hashes, times and random suffixes that differ in each run. */
export function masked(value: Recording): unknown {
  return JSON.parse(
    JSON.stringify(value)
      .replace(/[0-9a-f]{8}-[0-9a-f-]{27}/g, 'id')
      .replace(/(?<=data\.total\\":\\")[\w-]{12}/g, 'hash')
      .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z(#[0-9a-f]+)?/g, 'time'),
  )
}
