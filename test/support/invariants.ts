/** The rules that test/model and test/interleaving check. Each text is the failure message for a broken rule. */
export const INVARIANT = {
  committed: 'An event was published without being committed',
  noCreation: 'A transition created a row',
  publishedStays: 'A PUBLISHED row changed its status or expires too early',
  deletedPublished: 'A row was deleted before it was PUBLISHED',
  noticeOwedOrSent: "A DEAD row's notice has not been sent and is not waiting to be sent",
  fence: 'A worker changed a row that another worker holds',
  leaseStolen: 'A worker claimed a row before it was due or its lease had expired',
  oneRedelivery: 'A dead letter was redriven twice, or by a message for another death',
  deadForAReason: 'A row is DEAD although its event was neither rejected nor failing for too long',
  duplicates: 'An event was published more often than faults and overlapping workers justify',
  ownerFitsStatus: "A row's owner does not match its status",
  noticeOfADeath: 'A dead-letter notice was sent for a row that did not die',
  busSeen: 'An event was sent to a missing bus that had not been checked in the last minute',
  attemptsReset: 'A redriven row kept its earlier failures',
  liveness: 'An event can no longer end up PUBLISHED, or DEAD with its notice sent',

  // Only the model checks these.
  droppedAsSeen: 'A drop deleted a row that is not the dead letter that the operator saw',
  droppedAfterNotice: 'A dead letter was dropped before its notice was sent',
  droppedUnsent: 'A scheduled event was dropped although a sweeper had begun to send it',

  // Only the interleaving tests check these.
  unchanged: "An event's content changed after it was committed",
  order: 'The relay published an event before an earlier one of the same aggregate',
  leavesIndex: 'A PUBLISHED row never leaves the index',
  archivedBeforeDeleted: 'A row was deleted before it was archived',
  markedAfterAccepted: 'A row is PUBLISHED although EventBridge never accepted its event',
  attempts: 'A row counts more attempts than its event had failures',
  atomic: 'A change and its events were not committed together',
  noThrow: 'The sweeper or the redrive function threw an error',
} as const

export type Invariant = (typeof INVARIANT)[keyof typeof INVARIANT]
