import { defineEvent } from 'serverless-outbox'
import { vi } from 'vitest'
import { z } from 'zod'
import type { Draw } from '../random.js'
import { Environment } from './environment.js'
import { PROFILES } from '../settings.js'
import { MINUTE } from '../settings.js'
import { aggregatePartition } from '../aws/table.js'
import type { Worker } from './workers.js'
import type { World } from '../simulation.js'
import type { TransactWriteCommandInput } from '@aws-sdk/lib-dynamodb'
import { Outbox } from '../../../lib/outbox/outbox.js'
import { answeringClient } from '../aws/calls.js'
import { chance } from '../random.js'
import { DOCUMENTS, type Table } from '../aws/table.js'

const ThingHappened = defineEvent('ThingHappened', {
  version: 1,
  aggregateType: 'thing',
  schema: z.object({ number: z.number() }),
})

/** Aggregates with versions, without, and with both kinds of events. */
const VERSIONED: readonly string[] = ['a', 'b']
const UNVERSIONED: readonly string[] = ['c']
const MIXED = 'f'

export const MAX_WRITERS = 3
const DESKS: readonly WriterDesk[] = Array.from({ length: MAX_WRITERS }, () => new WriterDesk())

/** Nobody gives up a write by himself before this. Milliseconds. */
const PATIENCE = 10 * MINUTE

interface Change {
  readonly aggregate: string
  readonly version: number | undefined
  readonly events: number
  readonly availableAt: Date | undefined
}

/** Writers commit changes of one or two aggregates with their events, and may be killed as any process. */
export class Writers {
  readonly #world: World
  readonly #seats = new Map<WriterDesk, Worker>()
  #numbers = 0

  constructor(world: World) {
    this.#world = world
  }

  async write(draw: Draw): Promise<void> {
    const changes = await this.#changes(draw)
    const world = this.#world
    const desk = this.#freeDesk()
    const worker = world.staff.hire('writer', PATIENCE)
    this.#seats.set(desk, worker)
    const environment = new Environment(worker, world.surroundings)
    world.staff.begin(worker, environment, () => undefined)
    // The definition of an event asks the system for the time.
    vi.setSystemTime(world.now)
    const finish = (): void => {
      if (worker.state === 'running') world.staff.end(worker)
    }
    desk
      .sit(environment, world.table)
      .transact((tx) => {
        for (const { aggregate, version, events, availableAt } of changes) {
          if (version !== undefined) tx.put(versionPut(aggregate, version))
          for (let index = 0; index < events; index += 1) {
            this.#numbers += 1
            const common = { aggregateId: aggregate, data: { number: this.#numbers } }
            const input =
              version === undefined ? { ...common, availableAt } : { ...common, aggregateVersion: version }
            tx.publish(ThingHappened.create(input))
          }
        }
      })
      // Whether it took effect is what the ledger sees; the writer may never learn.
      .then(finish, finish)
  }

  #freeDesk(): WriterDesk {
    const desk = DESKS.find((candidate) => this.#seats.get(candidate)?.state !== 'running')
    if (desk === undefined) throw new TypeError('All desks are taken')
    return desk
  }

  async #changes(draw: Draw): Promise<Change[]> {
    const all = [...VERSIONED, ...UNVERSIONED, MIXED]
    const first = draw.take(all.length)
    const count = draw.oneIn(3) ? 2 : 1
    const changes: Change[] = []
    for (let index = 0; index < count; index += 1) {
      const aggregate = all[(first + index) % all.length] ?? MIXED
      const isVersioned = VERSIONED.includes(aggregate) || (aggregate === MIXED && draw.oneIn(2))
      const version = isVersioned ? (await this.#world.table.versionOf(aggregate)) + 1 : undefined
      const isDelayed = !isVersioned && draw.oneIn(PROFILES[this.#world.settings.profile].delayedOneIn)
      const availableAt = isDelayed ? new Date(this.#world.now + draw.take(10) * MINUTE) : undefined
      changes.push({ aggregate, version, events: 1 + draw.take(4), availableAt })
    }
    return changes
  }
}

function versionPut(aggregate: string, version: number) {
  const Item = { pk: aggregatePartition(aggregate), sk: '-', version }
  if (version === 1) return { Item, ConditionExpression: 'attribute_not_exists(pk)' }
  return {
    Item,
    ConditionExpression: '#version = :seen',
    ExpressionAttributeNames: { '#version': 'version' },
    ExpressionAttributeValues: { ':seen': version - 1 },
  }
}


interface Visitor {
  readonly environment: Environment
  readonly table: Table
}

/**
 * An outbox of the write path at which one writer after the other takes place, of whatever world. Each outbox has a storage
 * that Node asks at every promise of the process, for ever; an outbox for each writer would make all slow.
 */
export class WriterDesk {
  readonly #outboxes = new Map<string, Outbox>()
  #visitor: Visitor | undefined

  /** The outbox, in the hands of this writer until the next one comes. */
  sit(environment: Environment, table: Table): Outbox {
    this.#visitor = { environment, table }
    const known = this.#outboxes.get(table.tableName)
    if (known !== undefined) return known
    const outbox = new Outbox({
      tableName: table.tableName,
      source: 'shop',
      client: answeringClient(DOCUMENTS, {
        TransactWriteCommand: (input: TransactWriteCommandInput) => {
          const { environment: own, table: ownTable } = this.#present()
          return ownTable.transact(own.line, input)
        },
      }),
      clock: {
        now: () => this.#present().environment.clock.now(),
        sleep: (milliseconds) => this.#present().environment.clock.sleep(milliseconds),
      },
      random: chance.next,
      traceHeader: () => 'Root=1-67f2a4b1-0123456789abcdef01234567;Parent=0123456789abcdef;Sampled=1',
    })
    this.#outboxes.set(table.tableName, outbox)
    return outbox
  }

  #present(): Visitor {
    if (this.#visitor === undefined) throw new TypeError('Nobody writes')
    return this.#visitor
  }
}
