// Maps a result to the released JSON, which has a field for each kind of gap. The text is made from the same document.

import type { AggregateName } from '../arguments.js'
import { aggregateWord, outboxCommand } from '../printed-command.js'
import { formatConsumerFlags } from './consumer-flags.js'
import type { Context } from './erasure.js'
import { listNotReached, type OtherCopy, type UnsearchedConsumer } from './finding.js'
import { isComplete, listLatest, type Result } from './result.js'

export interface EraseDocument extends AggregateName {
  readonly outbox: string
  readonly dryRun: boolean
  readonly complete: boolean
  readonly nothingFound: boolean
  readonly similar: readonly AggregateName[]
  readonly places: readonly {
    readonly place: string
    /** Only in a plan. */
    readonly undelivered?: readonly string[]
    readonly events: number
    readonly gaps: readonly string[]
  }[]
  readonly notChecked: readonly { readonly place: string; readonly why: string }[]
  readonly otherCopies: readonly OtherCopy[]
  readonly otherConsumers?: readonly OtherConsumer[]
}

interface OtherConsumer extends UnsearchedConsumer {
  /** Lists the aggregate's dead letters there. Null unless the consumer is known to have dead letters. */
  readonly command: string | null
}

export function toDocument({ outbox, options }: Context, result: Result): EraseDocument {
  const { aggregate, found, erased, gaps, copies, similar } = result
  const notChecked = gaps.flatMap((gap) =>
    gap.kind === 'notChecked' ? { place: gap.place, why: gap.why } : [],
  )
  const otherConsumers = gaps.flatMap((gap) =>
    gap.kind === 'notSearched' ? addCommand(gap.consumer, aggregate) : [],
  )
  return {
    outbox: outbox.name,
    ...aggregate,
    dryRun: options.dryRun === true,
    complete: isComplete(result),
    nothingFound: [...found, ...(erased ?? [])].every(({ events }) => events === 0),
    similar,
    places: listLatest(result).map((finding) => ({
      place: finding.place,
      ...(erased === undefined && { undelivered: finding.undelivered }),
      events: finding.events,
      gaps: listNotReached(finding),
    })),
    // A place that was searched twice has reported the same gaps twice.
    notChecked: [...new Map(notChecked.map((one) => [JSON.stringify(one), one])).values()],
    otherCopies: copies,
    ...(otherConsumers.length > 0 && { otherConsumers }),
  }
}

function addCommand(consumer: UnsearchedConsumer, aggregate: AggregateName): OtherConsumer {
  const { name, stack, dead } = consumer
  const list = `list --status dead --aggregate ${aggregateWord(aggregate)} ${formatConsumerFlags(name, stack)}`
  return { ...consumer, command: dead ? outboxCommand(list) : null }
}
