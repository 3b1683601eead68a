// What each command prints with `--json`. docs/reference/json-output.md is made from this list, and
// test/docs/json-fields.ts compares it with the commands' real output.

export interface JsonDocument {
  /** The fields by place, which is `document` or a path such as `events[].consumers[]`. `?` marks an optional field. */
  readonly fields: Readonly<Record<string, string>>
  /** Paragraphs about what the names don't say. */
  readonly notes?: readonly string[]
}

/** By command, with the flags that select the document. */
export const JSON_DOCUMENTS: Readonly<Record<string, JsonDocument>> = {
  status: {
    fields: {
      document:
        'outbox, region, pending, retrying, scheduled, dead, noticesWaiting, waitingForArchive, oldestPendingAge, isWhole, lowerBounds, queues, relayMapping, sweepSchedule, iteratorAge, table, consumers, consumersError, customBus?, leftBehind?, notSearched?, foreignConsumers?, overdueAge?',
    },
    notes: [
      '`lowerBounds` names the figures whose counting stopped early. `overdueAge` is the seconds since the first scheduled event fell due, and `oldestPendingAge` includes that wait. `notSearched` lists `{ place, why }` for the stacks or alarms that could not be searched for consumers without a rule.',
      "The document's `retrying` counts the events that the outbox could not publish. A consumer that has noted failures has `retrying: { events, isLowerBound, failingSince, reasons, nextTryAt, overdue }`, or `retryingError` if they cannot be read. Events can fail without either, because a crash leaves no note.",
      "`foreignConsumers` has the stack's consumers of other services' events, with the same fields as `consumers`. For a stack without an outbox, the document is `{ outbox: null, stack, region, consumers, consumersError }`. Then `outbox` is also null in `doctor`, `pause` and `resume`.",
    ],
  },
  doctor: {
    fields: {
      document: 'outbox, ok, findings',
      'findings[]': 'check, result, what, mend?, isWarning?, leftover?',
    },
    notes: [
      '`mend` is the fix. A warning has the `result` `ok`, and `isWarning`. A problem or warning of the check `left behind` has `leftover: { kind, name, count, consumer, recover }`.',
    ],
  },
  verify: {
    fields: {
      document: 'outbox, since, until, events, missing, complete, stacks, consumers, unwanted, gaps, errors',
      'consumers[]': 'name, error, counts, missing, lostAtLeast, unknown, earlier, withFormerEffects',
      'consumers[].counts': 'handled, held, dead, dropped, skipped, noHandler, missing, earlier, unknown',
    },
    notes: [
      "The document's `missing` is a count. A consumer's lists `{ eventId, type, aggregateType, aggregateId, aggregateVersion, publishedAt }`.",
      "`lostAtLeast` is how many of a consumer's `missing` are certainly lost. The rest may still be queued.",
      '`earlier` lists `{ type, events, first, last, examples, replay }`. `type` is null for events that are older than the consumer. `replay` is a command, or null if that would send dead or unknown events too.',
      '`unknown` lists `{ code, reason, next, events, eventIds }`, and `unwanted` lists `{ type, schemaVersion, events }`. `errors` also names a wrong source.',
      "If the stack has consumers that don't take this outbox's sources from its bus, `foreignConsumers` names them. They are not checked, and don't affect `complete`.",
      '`--resend` adds `resent`, which lists `{ consumer, id, state, sent, failed, leftOut, reason }`. The other fields are from before it sent anything.',
    ],
  },
  list: {
    fields: {
      document: 'outbox, status, events, more, complete',
      'events[]':
        'eventId, type, aggregateType, aggregateId, status, attempts, errorCode, writtenAt, dueAt, diedAt, publishedAt',
    },
    notes: ['`more` is true if `--limit` cut the list short.'],
  },
  'list --consumer': {
    fields: {
      document: 'consumer, status, events, more, complete, gaps, mayLackOlder',
      'events[]':
        'messageId, eventId, type, aggregateType, aggregateId, aggregateVersion, eventIndex, occurredAt, diedAt, attempts, reason, missing',
    },
    notes: ["A dead letter's `missing` is text for people."],
  },
  'list --consumer --status retrying': {
    fields: {
      document: 'consumer, status, events, more, complete, gaps, queued, unaccounted',
      'events[]':
        'messageId, eventId, type, aggregateType, aggregateId, context, reason, attempts, failingSince, nextTryAt',
    },
    notes: [
      "`queued` is SQS's count of the queue's messages. `unaccounted` is how many of them may be failing without a note, or null if `more` is true.",
    ],
  },
  show: {
    fields: {
      document:
        'eventId, type, aggregateType, aggregateId, status, attempts, errorCode, writtenAt, dueAt, diedAt, publishedAt, outbox, source, sequence, row, shard, next, notice, detail, error, firstFailedAt, claims, deaths, redrivenAt, redrivenBy, expiresAt',
    },
    notes: ['`detail` is a string.'],
  },
  'show --consumer': {
    fields: {
      document:
        'messageId, eventId, type, aggregateType, aggregateId, aggregateVersion, eventIndex, occurredAt, diedAt, attempts, reason, missing, consumer, body',
    },
    notes: ['`body` is a string.'],
  },
  history: {
    fields: {
      document: 'outbox, aggregateType, aggregateId, events, positions, skips, complete, gaps',
      'events[]':
        'eventId, type, aggregateVersion, eventIndex, startsAgain, occurredAt, correlationId, status, note, consumers',
      'events[].consumers[]': 'name, state, note, isIgnored?, failure?',
    },
    notes: [
      'A `state` is written as in `notHandled` or `notMeant`. An ignored event is `notHandled`, with `isIgnored`. A `retrying` event has `failure: { reason, tries, failingSince, nextTryAt }`. `gaps` says what the command missed. If something could not be searched, `hints` says what, which does not change `complete`. It also says why a rule that nearly matches an event does not get it.',
    ],
  },
  redrive: {
    fields: {
      document: 'outbox, redriven, lost, failed, missing, left, noticesDeleted, noticesError, events',
    },
    notes: ['Each of the `events` has an `outcome`. `lost` is what the text calls `skipped`.'],
  },
  'redrive --consumer': {
    fields: {
      document: 'consumer, redriven, deadAgain, skipped, failed, missing, left, unseen, gaps, events',
    },
    notes: ['Each of the `events` has an `outcome`.'],
  },
  'redrive --consumer --status retrying': {
    fields: {
      document: 'consumer, status, released, due, failed, left, missing, unaccounted, gaps, events',
    },
    notes: ['Each of the `events` has an `outcome`. A `due` event was left alone, because its try has come.'],
  },
  drop: {
    fields: { document: 'outbox, dropped, skipped, failed, missing, left, noticesError, events' },
    notes: ['Each of the `events` has an `outcome`. `drop --scheduled` prints the same fields.'],
  },
  'drop --consumer': {
    fields: {
      document: 'consumer, dropped, deadAgain, skipped, failed, missing, left, unseen, gaps, events, skips',
      'skips[]': 'aggregate, when, command',
    },
    notes: [
      "A skip's `when` is `now`, `later` if earlier events are missing too, or `maybe` if the consumer's position is unknown.",
      'An event that the consumer missed has the `reason` `Missing`, and its `messageId` is null. If `drop` refuses such an ID, it lists the ID in `missing`, and says why on stderr.',
    ],
  },
  'drop --history': { fields: { document: 'outbox, drops' } },
  'drop --scheduled --dry-run': {
    fields: { document: 'outbox, missing, events, refused' },
    notes: ['`refused` has the events that the command would skip.'],
  },
  skip: {
    fields: { document: 'consumer, aggregateType, aggregateId, from, to, isBack, skipped, passed' },
    notes: ['Each entry in `skipped` is text for people.'],
  },
  pause: {
    fields: {
      document: 'outbox, consumer, complete, error, parts, waiting, expiresAt, giveUpSeconds, outOfOrderAt',
      'parts[]': 'name, id, state, isChanged',
    },
  },
  resume: {
    fields: {
      document: 'outbox, consumer, complete, error, parts, stillPaused',
      'parts[]': 'name, id, state, isChanged',
    },
  },
  replay: {
    fields: {
      document:
        'id, outbox, state, reason, from, to, by, resumedBy, startedAt, updatedAt, reached, sent, failed, failedEvents, denied, malformed, duplicates, unpublished, unreadObjects',
    },
    notes: [
      '`unreadObjects` counts archive objects with a wrong name. If `--to` left events out, `leftOut` counts them as `unwanted`, `handled`, `dropped`, `skipped`, `maybeHandled` or `maybeUnwanted`.',
      'With `--again`, `leftOut.ranAgain` counts the second runs that have succeeded, and `leftOut.sentAgain` those that were sent and are not handled yet.',
    ],
  },
  'replay --history': { fields: { document: 'replays, unreadable, hasMore' } },
  recover: { fields: { document: 'consumer, sent, deleted, kept, failures, complete' } },
  'recover --from': { fields: { document: 'consumer, from, kind, moved, left, reasons, complete' } },
  'orphans list': {
    fields: {
      document: 'outbox, events, complete',
      'events[]': 'eventId, source, type, aggregateType, aggregateId, diedAt, errorCode',
    },
  },
  'orphans show': {
    fields: { document: 'eventId, source, type, aggregateType, aggregateId, diedAt, errorCode, detail' },
    notes: ['`detail` is already parsed, unless it is broken.'],
  },
  'orphans send': {
    fields: { document: 'outbox, sent, failed, noticesError' },
    notes: ['`sent` and `failed` are lists.'],
  },
  'orphans drop': {
    fields: { document: 'outbox, dropped, failed, noticesError' },
    notes: ['`dropped` and `failed` are lists.'],
  },
  takeover: {
    fields: { document: 'outbox, from, to, taken, lost, failed, failures, isWhole, atMostTwice' },
    notes: ['`lost` is what the text calls `skipped`.'],
  },
  erase: {
    fields: {
      document:
        'outbox, aggregateType, aggregateId, complete, nothingFound, similar, places, notChecked, otherCopies, otherConsumers?',
    },
    notes: [
      '`otherConsumers` has the consumers of other sources that were not searched. Each has the fields of a consumer in `status`, and `sources, stack, command`. Those three can be null.',
      'For two or more different aggregates, the document is `{ outbox, dryRun, complete, aggregates }`. `aggregates` has the document above for each one, in the order of the arguments.',
    ],
  },
  'archive ls': { fields: { document: 'outbox, bucket, objects, bytes' } },
  contracts: {
    fields: { document: 'out, ok, written, events, files' },
    notes: ["`files` gives each file's state before the command wrote."],
  },
}
