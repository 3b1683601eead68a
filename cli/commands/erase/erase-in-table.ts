// `outbox erase --table` erases the rows of a table whose stack is gone. Only the stack knew the other places, so they
// count as not reached, and the command never reports a complete erasure.

import type { AggregateName } from '../arguments.js'
import { CliError } from '../errors.js'
import type { Operation } from '../operation.js'
import { isRelayMapping, listMappings } from '../shared/aws/mappings.js'
import { createDeployment } from '../shared/deployment/deployment.js'
import { runStep } from './apply.js'
import type { Context } from './erasure.js'
import { type Finding, uncheckedPlace } from './finding.js'
import { listOtherCopies } from './other-copies.js'
import { eraseRows, searchTable, type TableFinding } from './outbox-places.js'
import { isMistyped, type Result } from './result.js'
import { findSimilarNames } from './similar-names.js'
import { isSameAggregate } from './whose-letters.js'

const OTHER_PLACES: readonly string[] = ['dead-letter queue', "consumers' queues and dead letters", 'archive']

const WHY = 'only the stack knew where that is. See docs/personal-data.md#if-the-stack-is-gone'

interface Plan extends Result {
  readonly table: TableFinding
}

export function eraseInTable(
  context: Context,
  aggregates: readonly AggregateName[],
): Operation<readonly Plan[], readonly Result[]> {
  return {
    select: async () => {
      await assertNoRelay(context)
      const plans: Plan[] = []
      for (const aggregate of aggregates) plans.push(await planAggregate(context, aggregate, aggregates))
      return plans
    },
    apply: async (plans, feedback) => {
      if (plans.some(isMistyped)) return plans
      const results: Result[] = []
      for (const { table, ...plan } of plans) {
        const work = async (): Promise<Finding[]> => [await eraseRows(context, table, () => false, feedback)]
        const rows = await runStep(context, [table], work, feedback)
        results.push({ ...plan, erased: [...rows, ...listOtherPlaces(plan.aggregate)] })
      }
      return results
    },
  }
}

/**
 * The rows are all that leads a run with `--stack` to an event in a consumer's queue. Without them, that run would
 * report success while the event can still reach a handler.
 *
 * @throws CliError if the table's outbox is still deployed, the SDK's error
 */
async function assertNoRelay({ clients, outbox }: Context): Promise<void> {
  const { LatestStreamArn: EventSourceArn } = await createDeployment(clients, outbox).table()
  if (EventSourceArn === undefined) return
  const relay = (await listMappings(clients, { EventSourceArn })).find(isRelayMapping)
  if (relay !== undefined)
    throw new CliError(
      `Table ${outbox.tableName} still has an outbox, whose relay is ${relay.FunctionArn?.split(':')[6]}. Use --stack instead of --table, so that erase reaches the other places too`,
    )
}

async function planAggregate(
  context: Context,
  aggregate: AggregateName,
  all: readonly AggregateName[],
): Promise<Plan> {
  const table = await searchTable(context, aggregate)
  const similar = table.events > 0 ? [] : await findSimilarNames(context, aggregate, [])
  return {
    aggregate,
    table,
    found: [table, ...listOtherPlaces(aggregate)],
    gaps: [],
    copies: listOtherCopies([]),
    similar: similar.filter((name) => !all.some((given) => isSameAggregate(given, name))),
  }
}

function listOtherPlaces(aggregate: AggregateName): Finding[] {
  return OTHER_PLACES.map((place) => uncheckedPlace(aggregate, place, WHY))
}
