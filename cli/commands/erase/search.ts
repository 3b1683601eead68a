// Searches every place, and changes nothing. The table and the archive come first, because the events' sources lead to
// the consumers. The archive and each dead-letter queue are read once for all aggregates.

import type { AggregateName } from '../arguments.js'
import { ignoreDenials, onceEach } from '../denied-reads.js'
import type { Feedback } from '../operation.js'
import { createDeployment, type Deployment } from '../shared/deployment/deployment.js'
import { listUnlistedSources } from '../shared/deployment/row-sources.js'
import type { Archive, ArchiveFinding } from './archive-places.js'
import { type ConsumerFindings, searchConsumers } from './consumer-places.js'
import { type ConsumersToSearch, findConsumersToSearch } from './consumers-to-search.js'
import type { Context, Erasure } from './erasure.js'
import { type Finding, type Gap, isShown, type OtherCopy, selectFindings, uncheckedPlace } from './finding.js'
import { type FormerPlaces, inspectFormerPlaces, judgeFormerPlace } from './former-places.js'
import type { LetterSources, ReadLetters } from './letters-place.js'
import { createNoteReader, type NotesFinding, type ReadNotes, searchNotes } from './notes-place.js'
import { checkOlderObjects } from './older-objects.js'
import { listOtherCopies, readDeployedCopies } from './other-copies.js'
import { type FoldersFinding, searchOtherFolders } from './other-folders.js'
import { searchNotices, searchTable, type TableFinding } from './outbox-places.js'
import type { Result } from './result.js'
import { findSimilarNames } from './similar-names.js'
import { countUnsearched } from './unsearched-consumers.js'
import { isSameAggregate } from './whose-letters.js'

/** The clients that stay open from the search to the end of the erasure. */
export interface Stores {
  readonly archive: Archive | undefined
  readonly letters: LetterSources
}

export interface Plan extends Result {
  readonly erasure: Erasure
  readonly consumers: ConsumersToSearch
  readonly places: OutboxFindings &
    ConsumerFindings &
    Readonly<Record<'older' | 'former', readonly Finding[]>> & { readonly notes: readonly NotesFinding[] }
}

interface OutboxFindings {
  readonly table: readonly TableFinding[]
  readonly notices: readonly Finding[]
  readonly archive: readonly ArchiveFinding[]
  readonly folders: readonly FoldersFinding[]
}

/** What the aggregates' searches share. */
interface Shared extends OutboxFindings {
  readonly aggregates: readonly AggregateName[]
  readonly readDeployed: (sources: readonly string[]) => Promise<Deployed>
  readonly readLetters: ReadLetters
  readonly readNotes: ReadNotes
}

/** @throws the SDK's error when the table cannot be read. Any other place reports an error as a gap. */
export async function search(
  context: Context,
  aggregates: readonly AggregateName[],
  stores: Stores,
  feedback: Feedback,
): Promise<Plan[]> {
  const deployment = createDeployment(context.clients, context.outbox)
  const table: TableFinding[] = []
  for (const aggregate of aggregates) table.push(await searchTable(context, aggregate))
  const shared: Shared = {
    aggregates,
    table,
    archive: (await stores.archive?.search(feedback)) ?? [],
    folders: stores.archive
      ? await ignoreDenials(() => searchOtherFolders(context, aggregates, feedback))
      : [],
    notices: await searchNotices(context, aggregates),
    readDeployed: onceEach(
      (sources) => readDeployed(context, deployment, sources),
      (sources) => JSON.stringify(sources),
    ),
    readLetters: stores.letters.createReader(),
    readNotes: createNoteReader(context, aggregates),
  }
  const plans: Plan[] = []
  for (const aggregate of aggregates) plans.push(await planAggregate(context, aggregate, shared, feedback))
  return plans
}

async function planAggregate(
  context: Context,
  aggregate: AggregateName,
  shared: Shared,
  feedback: Feedback,
): Promise<Plan> {
  const table = selectFindings(shared.table, aggregate)
  const archive = selectFindings(shared.archive, aggregate)
  const folders = selectFindings(shared.folders, aggregate)
  const notices = selectFindings(shared.notices, aggregate)

  const events = [...table, ...archive].flatMap(({ published }) => published)
  const erasure = { ...context, aggregate, published: new Map(events.map((event) => [event.eventId, event])) }
  const older = checkOlderObjects(erasure)
  const deployed = await shared.readDeployed(listUnlistedSources(context, events))
  const { consumers } = deployed
  const former = [
    ...deployed.former.places.map((place) => judgeFormerPlace(erasure, place)),
    ...[...consumers.unsearched, ...deployed.former.unsearched].map(({ place, why }) =>
      uncheckedPlace(aggregate, place, why),
    ),
  ]
  const { unlisted, listed, queues } = await searchConsumers(erasure, consumers, shared.readLetters, feedback)
  const notes = await searchNotes(erasure, { listed, unlisted }, shared.readNotes)

  const found = [unlisted, table, notices, listed, notes, archive, older, folders, queues, former]
    .flat()
    .filter(isShown)
  const hasEvents = found.some((finding) => finding.events > 0)
  const names = [...archive, ...folders, ...listed].flatMap(({ otherNames }) => otherNames)
  const similar = hasEvents ? [] : await findSimilarNames(context, aggregate, names)
  const remarks = [...folders, consumers, deployed.former]
  return {
    aggregate,
    found,
    gaps: [...remarks, ...older, ...former, ...unlisted, ...queues, deployed].flatMap(({ gaps }) => gaps),
    copies: listOtherCopies([deployed, ...remarks].flatMap(({ copies }) => copies)),
    // A similar name that the user has given too cannot be missed.
    similar: similar.filter((name) => !shared.aggregates.some((given) => isSameAggregate(given, name))),
    erasure,
    consumers,
    places: { unlisted, table, notices, listed, notes, archive, older, folders, queues, former },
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
