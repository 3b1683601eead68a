import type { ReplicaStatus } from '@aws-sdk/client-dynamodb'
import { findStrays, measureWaits } from '../../../../lib/store/backlog.js'
import { OWNER } from '../../../../lib/store/layout.js'
import { isExpiring, regionIn, rowIdentity } from '../../../../lib/store/row.js'
import { inlineCommand } from '../../printed-command.js'
import { monitoredName } from '../../shared/aws/find-outbox.js'
import { queueAttributes } from '../../shared/aws/queues.js'
import { ageText, plural, shellWord } from '../../text.js'
import { type Answer, type Check, ok, problem } from '../check.js'
import type { DoctorContext } from '../context.js'
import { findDelayCauses } from './delay-causes.js'
import { estimateSweepInterval } from './functions.js'

/** The states of a replica that is replicating or about to start. */
const ALIVE: ReadonlySet<ReplicaStatus> = new Set(['ACTIVE', 'CREATING', 'UPDATING'])

/**
 * Each row names the Region that must deliver it. This checks that the table has a replica there. It cannot see whether
 * that Region's workers are running.
 * https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_ReplicaDescription.html
 */
export const foreignRegions: Check = {
  name: "rows' Regions",
  run: async ({ sample, table, region }) => {
    const { entries, lookedAt, isComplete } = await sample()
    const { Replicas = [] } = await table()
    // A published row that has its TTL waits for no Region.
    const waiting = entries.filter(({ due }) => !isExpiring(due))
    const byRegion = Map.groupBy(waiting, ({ shard }) => regionIn(shard) ?? region)
    const alive = new Set(
      Replicas.filter(({ ReplicaStatus: status = 'ACTIVE' }) => ALIVE.has(status)).map(
        ({ RegionName }) => RegionName,
      ),
    )
    const stranded = [...byRegion].filter(([named]) => named !== region && !alive.has(named))
    const looked = isComplete ? plural(lookedAt, 'row') : `the first ${plural(lookedAt, 'row')} of the index`
    return stranded.length === 0
      ? ok(`${region}, or a replica of the table: ${looked}`)
      : problem(
          `Rows wait for Regions where this table has no replica: ${stranded.map(([named, rows]) => `${rows.length} for ${named}`).join(', ')}`,
          `if a writer's client uses another Region's endpoint, set its Region to ${region}. After that, ` +
            'or if the replica is lost, ' +
            `run ${stranded.map(([named]) => inlineCommand(`takeover --from ${shellWord(named)}`)).join(', ')}`,
        )
  },
}

const SHOWN = 5

/** Stray rows were edited by hand or written by other software. */
export const strayRows: Check = {
  name: 'stray rows',
  run: async ({ sample, region }) => {
    const { entries, lookedAt, isComplete } = await sample()
    const strays = findStrays(entries, region)
    if (strays.length === 0)
      return ok(isComplete ? 'none' : `none among the first ${plural(lookedAt, 'row')} of the index`)
    const ids = strays.slice(0, SHOWN).map((key) => {
      const identity = rowIdentity(key)
      return identity === undefined
        ? key.partition
        : `${identity.eventId} of ${identity.aggregateType}/${identity.aggregateId}`
    })
    return problem(
      `An invalid owner, shard or due time hides ${plural(strays.length, 'row')} from the sweeper: ${ids.join(', ')}`,
      `set obShard to ${OWNER.retry}#${region}#00 and obDue to a time such as 2026-11-30T12:00:00.000Z#0badcafe, so that the sweeper finds them`,
    )
  },
}

/** The alarm's usual threshold. A shorter wait is never a problem. Seconds. */
const LATE = 5 * 60

/** The threshold of `oldest-pending-age` in seconds. If that alarm cannot be found, this is its default of two sweeps. */
async function readAllowedWait(context: DoctorContext): Promise<number> {
  const { outbox } = context
  // The checks `alarms` and `sweeps` say why something cannot be read.
  const alarms = await context.alarms().catch(() => undefined)
  const threshold = alarms?.pendingAgeThreshold(monitoredName(outbox))
  return Math.max(LATE, threshold ?? 2 * (await estimateSweepInterval(context).catch(() => 0)))
}

export const oldPending: Check = {
  name: 'pending events',
  run: async (context) => {
    const backlog = await context.backlog()
    const { pending } = backlog
    const waits = measureWaits(backlog, context.clock.now())
    const age = Math.round((waits.longest ?? 0) / 1_000)
    // A delay is often over when someone answers its alarm. The metrics only explain, so they never change the verdict.
    const causes = await findDelayCauses(context).catch(() => undefined)
    const allowed = age <= LATE ? LATE : await readAllowedWait(context)
    if (age <= allowed)
      return ok(`${pending}, none older than ${ageText(allowed)}${causes ? `. ${causes.text}` : ''}`)
    const [status, what] =
      waits.longest === waits.pending
        ? ['pending', `${pending} ${pending === 1 ? 'waits' : 'wait'}, the oldest for ${ageText(age)}`]
        : ['scheduled', `A scheduled event is ${ageText(age)} overdue`]
    const fix = `docs/operations.md#oldest-pending-age; ${inlineCommand(`list --status ${status}`)}`
    return causes === undefined
      ? problem(what, fix)
      : problem(`${what}. ${causes.text}`, `${causes.link}; ${fix}`)
  },
}

export const deadLetters: Check = {
  name: 'dead letters',
  run: async (context) => {
    const { dead, noticesWaiting } = await context.backlog()
    if (dead === 0) return noticesWithoutRows(context)
    const owed = noticesWaiting === 0 ? '' : `, ${noticesWaiting} without a notice yet`
    return problem(
      `${dead} ${dead === 1 ? 'event is' : 'events are'} dead${owed}`,
      `${inlineCommand('list --status dead')}, fix the cause, then ${inlineCommand('redrive --all')}`,
    )
  },
}

/** A notice whose row was deleted is the last copy of its event, and SQS deletes it after 14 days. */
async function noticesWithoutRows({ clients, outbox }: DoctorContext): Promise<Answer> {
  const url = outbox.deadLetterQueueUrl
  const attributes = url === undefined ? undefined : await queueAttributes(clients, Promise.resolve(url))
  const count = Number(attributes?.['ApproximateNumberOfMessages'] ?? 0)
  if (count === 0) return ok('none')
  return problem(
    `No row is dead, but the dead-letter queue holds ${plural(count, 'message')}`,
    `${inlineCommand('orphans list')} shows those whose row was deleted; docs/operations.md#dead-letters`,
  )
}
