import type { TransactWriteCommandInput } from '@aws-sdk/lib-dynamodb'
import { defineEvent } from 'serverless-outbox'
import { vi } from 'vitest'
import { z } from 'zod'
import { Outbox } from '../../../lib/outbox/outbox.js'
import { stubClient } from '../aws/calls.js'
import { aggregatePartition, DOCUMENTS, type Table } from '../aws/table.js'
import { type Chooser, seeded } from '../random.js'
import { MINUTE, PROFILES } from '../settings.js'
import type { Simulation } from '../simulation.js'
import { Environment } from './environment.js'

const ThingHappened = defineEvent('ThingHappened', {
  version: 1,
  aggregateType: 'thing',
  schema: z.object({ number: z.number() }),
})

/** The IDs of aggregates whose events have versions, have none, or are of both kinds. */
const VERSIONED: readonly string[] = ['a', 'b']
const UNVERSIONED: readonly string[] = ['c']
const MIXED = 'f'

export const MAX_WRITERS = 3

/** How many milliseconds a writer may run. */
const WRITER_TIMEOUT = 10 * MINUTE

interface Change {
  readonly aggregate: string
  readonly version: number | undefined
  readonly events: number
  readonly availableAt: Date | undefined
}

/** Starts writers, which commit changes to one or two aggregates with their events, and can be killed. */
export class Writers {
  readonly #simulation: Simulation
  #numbers = 0

  constructor(simulation: Simulation) {
    this.#simulation = simulation
  }

  async write(choose: Chooser): Promise<void> {
    const changes = await this.#changes(choose)
    const simulation = this.#simulation
    const worker = simulation.workers.create('writer', WRITER_TIMEOUT)
    const environment = new Environment(worker, simulation.services)
    simulation.workers.start(worker, environment, () => undefined)
    // `ThingHappened.create` reads the system clock.
    vi.setSystemTime(simulation.now)
    const finish = (): void => {
      if (worker.state === 'running') simulation.workers.finish(worker)
    }
    makeOutbox(environment, simulation.table)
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
      // The observer sees whether the transaction committed. The writer may never find out.
      .then(finish, finish)
  }

  async #changes(choose: Chooser): Promise<Change[]> {
    const all = [...VERSIONED, ...UNVERSIONED, MIXED]
    const first = choose.below(all.length)
    const count = choose.oneIn(3) ? 2 : 1
    const changes: Change[] = []
    for (let index = 0; index < count; index += 1) {
      const aggregate = all[(first + index) % all.length] ?? MIXED
      const isVersioned = VERSIONED.includes(aggregate) || (aggregate === MIXED && choose.oneIn(2))
      const version = isVersioned ? (await this.#simulation.table.versionOf(aggregate)) + 1 : undefined
      const isDelayed = !isVersioned && choose.oneIn(PROFILES[this.#simulation.settings.profile].delayedOneIn)
      const availableAt = isDelayed ? new Date(this.#simulation.now + choose.below(10) * MINUTE) : undefined
      changes.push({ aggregate, version, events: 1 + choose.below(4), availableAt })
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

function makeOutbox({ gate, clock }: Environment, table: Table): Outbox {
  return new Outbox({
    tableName: table.tableName,
    source: 'shop',
    client: stubClient(DOCUMENTS, {
      TransactWriteCommand: (input: TransactWriteCommandInput) => table.transact(gate, input),
    }),
    clock,
    random: seeded.next,
    traceHeader: () => 'Root=1-67f2a4b1-0123456789abcdef01234567;Parent=0123456789abcdef;Sampled=1',
  })
}
