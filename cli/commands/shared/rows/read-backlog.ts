import {
  type Backlog,
  backlogOf,
  countBacklog,
  findStrays,
  MAX_SCANNED,
} from '../../../../lib/store/backlog.js'
import { OWNERS, type Owner, ownerOf } from '../../../../lib/store/layout.js'
import type { OwnerIndex } from '../../../../lib/store/owner-index.js'
import { ignoreDenials } from '../../denied-reads.js'
import { goOnIfDenied } from '../../errors.js'

/**
 * Counts the backlog with one Scan if the index is small, and otherwise with a Query for each of up to 192 partitions.
 * A role that may not scan gets the queries. So does an index with stray rows, which only the Scan would count.
 *
 * @param owners whose rows are counted
 * @throws the SDK's error
 */
export async function readBacklog(
  index: OwnerIndex,
  region: string,
  owners: readonly Owner[] = OWNERS,
): Promise<Omit<Backlog, 'empty'>> {
  const entries = await ignoreDenials(() => index.all(MAX_SCANNED, () => false)).catch(goOnIfDenied)
  const { empty: _, ...backlog } =
    entries === undefined || findStrays(entries, region).length > 0
      ? await countBacklog(index, region, { owners })
      : backlogOf(
          entries.filter(({ shard }) => owners.some((owner) => owner === ownerOf(shard))),
          region,
        )
  return backlog
}
