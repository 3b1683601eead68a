import { type BacklogCounts, countBacklog } from '../../../lib/store/backlog.js'
import { OwnerIndex } from '../../../lib/store/owner-index.js'
import { systemClock } from '../../../lib/util/clock.js'
import { CliError } from '../errors.js'
import type { Operation } from '../operation.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { plural } from '../text.js'
import type { TakeoverOptions } from './options.js'
import { type TakenRows, takeOverRows } from './take-over-rows.js'

const NOTHING: TakenRows = {
  taken: new Map(),
  lost: 0,
  failures: [],
  isWhole: true,
}

export interface TakeoverPlan {
  readonly place: { readonly outbox: string; readonly from: string; readonly to: string }
  readonly rows: BacklogCounts
  /** False if there may be more rows than were counted. */
  readonly isWhole: boolean
  readonly isEmpty: boolean
}

/** Reassigns a lost Region's rows to the Region of the clients. */
export function takeover(
  clients: AwsClients,
  outbox: OutboxResources,
  { from }: TakeoverOptions,
): Operation<TakeoverPlan, TakenRows> {
  return {
    select: async () => {
      const to = await clients.region()
      if (from === to)
        throw new CliError(
          `Expected \`--from\` to be another Region, got ${from}, where this command runs. ` +
            'Set --from to the lost Region and --region to a working one',
        )
      const index = new OwnerIndex(clients.documents, outbox)
      const {
        lowerBounds,
        oldestPending: _oldest,
        firstScheduled: _first,
        empty: _empty,
        ...rows
      } = await countBacklog(index, from)
      return {
        place: { outbox: outbox.name, from, to },
        rows,
        isWhole: lowerBounds.every((figure) => figure === 'oldestPendingAge'),
        isEmpty: Object.values(rows).every((count) => count === 0),
      }
    },
    apply: async ({ place: { to }, isEmpty }, { isInterrupted, progress }) =>
      isEmpty
        ? NOTHING
        : takeOverRows(clients, outbox, {
            from,
            to,
            clock: systemClock,
            isInterrupted,
            onPage: (rows) => progress(() => plural(rows, 'row')),
          }),
  }
}
