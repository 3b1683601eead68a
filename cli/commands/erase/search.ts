// Searches every place, and changes nothing. The table and the archive come first, because the events' sources lead to
// the consumers.

import type { AggregateName } from '../arguments.js'
import type { Feedback } from '../operation.js'
import { createDeployment, type Deployment } from '../shared/deployment/deployment.js'
import { listUnlistedSources } from '../shared/deployment/row-sources.js'
import type { Archive } from './archive-places.js'
import { type ConsumerFindings, searchConsumers } from './consumer-places.js'
import { type ConsumersToSearch, findConsumersToSearch } from './consumers-to-search.js'
import type { Context, Erasure } from './erasure.js'
import { type Finding, type Gap, isListed, type OtherCopy } from './finding.js'
import { type FormerPlaces, inspectFormerPlaces, judgeFormerPlace } from './former-places.js'
import type { LetterSources } from './letters-place.js'
import { listOtherCopies, readDeployedCopies } from './other-copies.js'
import { searchOtherFolders } from './other-folders.js'
import { searchNotices, searchTable, type TableFinding } from './outbox-places.js'
import type { Result } from './result.js'
import { findSimilarNames } from './similar-names.js'
import { countUnsearched } from './unsearched-consumers.js'

/** The clients that stay open from the search to the end of the erasure. */
export interface Stores {
  readonly archive: Archive | undefined
  readonly letters: LetterSources
}

export interface Plan extends Result {
  readonly erasure: Erasure
  readonly consumers: ConsumersToSearch
  readonly places: Places
}

interface Places extends ConsumerFindings {
  readonly table: readonly TableFinding[]
  readonly notices: readonly Finding[]
  readonly archive: readonly Finding[]
  readonly folders: readonly Finding[]
  readonly former: readonly Finding[]
}

/** @throws the SDK's error when the table cannot be read. Any other place reports an error as a gap. */
export async function search(
  context: Context,
  aggregate: AggregateName,
  stores: Stores,
  feedback: Feedback,
): Promise<Plan> {
  const table = [await searchTable(context, aggregate)]
  const archive = stores.archive ? [await stores.archive.search(feedback)] : []
  const folders = stores.archive ? [await searchOtherFolders(context, aggregate, feedback)] : []
  const notices = [await searchNotices(context, aggregate)]
  const deployment = createDeployment(context.clients, context.outbox)

  const events = [...table, ...archive].flatMap(({ published }) => published)
  const erasure = { ...context, aggregate, published: new Map(events.map((event) => [event.eventId, event])) }
  const deployed = await readDeployed(context, deployment, listUnlistedSources(context, events))
  const { consumers } = deployed
  const former = deployed.former.places.map((place) => judgeFormerPlace(erasure, place))
  const { unlisted, listed, queues } = await searchConsumers(
    erasure,
    consumers,
    stores.letters.createReader(),
    feedback,
  )

  const found = [unlisted, table, notices, listed, archive, folders, queues, former].flat().filter(isListed)
  const hasEvents = found.some((finding) => finding.events > 0)
  const names = [...archive, ...folders, ...listed].flatMap(({ otherNames }) => otherNames)
  const remarks = [...folders, consumers, deployed.former]
  return {
    aggregate,
    found,
    gaps: [...remarks, ...former, ...unlisted, ...queues, deployed].flatMap(({ gaps }) => gaps),
    copies: listOtherCopies(
      context,
      [deployed, ...remarks].flatMap(({ copies }) => copies),
    ),
    similar: hasEvents ? [] : await findSimilarNames(context, aggregate, names),
    erasure,
    consumers,
    places: { unlisted, table, notices, listed, archive, folders, queues, former },
  }
}

interface Deployed {
  readonly consumers: ConsumersToSearch
  readonly former: FormerPlaces
  readonly copies: readonly OtherCopy[]
  readonly gaps: readonly Gap[]
}

/** Reads what depends only on the events' unlisted sources, and not on the aggregate. */
async function readDeployed(
  context: Context,
  deployment: Deployment,
  sources: readonly string[],
): Promise<Deployed> {
  const consumers = await findConsumersToSearch(context, deployment, sources)
  const { listed, unlisted, remaining } = consumers
  return {
    consumers,
    former: await inspectFormerPlaces(context, deployment, listed, unlisted),
    copies: await readDeployedCopies(context, [...listed.consumers, ...unlisted.consumers]),
    gaps: await countUnsearched(context, deployment, remaining),
  }
}
