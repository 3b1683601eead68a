// A failure for each section of the runbook, and the recommended alarm that must report it.

import { Duration } from 'aws-cdk-lib'
import { Key } from 'aws-cdk-lib/aws-kms'
import { newFence } from '../../../lib/store/row.js'
import { REDRIVE, RELAY, SWEEPER } from '../../support/cloud/outbox-cloud.js'
import { editRow } from '../../support/cloud/rows.js'
import type { Shop, ShopOptions } from './set-up.js'
import {
  aws,
  backdateLetters,
  block,
  blockKeeper,
  crash,
  deny,
  denyUploads,
  disable,
  finishSweep,
  inject,
  MAIL,
  makeDeadLetter,
  moveNotices,
  publish,
  publishEdited,
  refuse,
  send,
  steps,
  unreachable,
  wait,
} from './steps.js'

export interface Failure extends ShopOptions {
  /** The alarms that are about this failure in the full set. */
  readonly sections: readonly string[]
  readonly what: string
  readonly cause: (shop: Shop) => Promise<unknown>
  readonly pages: readonly [alarm: string, withinMinutes: number]
  /** For how many minutes the alarm must then stay on without a break. */
  readonly lasts?: number
  readonly beforeCommands?: (shop: Shop) => Promise<unknown>
  /** What each command must then say. */
  readonly says?: { readonly doctor: RegExp; readonly status?: RegExp }
}

/** For failures that take hours, and have nothing to do with the sweeper. */
const RARE_SWEEPS = { sweeper: { interval: Duration.hours(1) } }
const WITH_CONSUMER: ShopOptions = { consumer: 'added', props: () => RARE_SWEEPS }
const LATE: Failure['pages'] = ['oldest-pending-age', 8]

/** The choice of the recommended alarms rests on these. */
export const DECIDING_FAILURES: readonly Failure[] = [
  {
    sections: ['oldest-pending-age'],
    what: 'scheduled events fall due faster than the sweeper sends them',
    props: () => ({ sweeper: { maxPublishRate: 1 } }),
    cause: steps(...Array.from({ length: 250 }, (_, index) => publish(`due-${index}`, 1))),
    pages: LATE,
    // The event that a running sweep has claimed counts as pending.
    beforeCommands: finishSweep,
    says: {
      doctor: /A scheduled event is \d min.* overdue\. .*sweeps did not finish/,
      status: /\npending +0\n.*\nscheduled +\d+, the first is \d min.* overdue/,
    },
  },
  {
    sections: ['iterator-age'],
    what: 'the relay is throttled',
    cause: steps(block(RELAY), publish()),
    pages: LATE,
    says: { doctor: /Lambda throttled the relay/ },
  },
  {
    sections: ['denied'],
    what: 'the bus denies one event',
    cause: steps(refuse('NotAuthorizedForDetailTypeException'), publish()),
    pages: LATE,
    says: { doctor: /EventBridge denied events.*\n.*#denied/ },
  },
  {
    sections: ['rescued'],
    what: "the relay's mapping is disabled",
    cause: steps(disable('Shop/Outbox/RelayMapping'), publish()),
    pages: ['rescued', 8],
  },
  {
    sections: ['sweeper-errors'],
    what: 'the sweeper crashes after its heartbeat',
    cause: steps(crash(SWEEPER), publish('late', 1)),
    pages: ['sweeper-errors', 11],
  },
  {
    sections: ['sweeps-incomplete', 'index-throttles'],
    what: 'the sweeper cannot read the index',
    cause: steps(inject({ service: 'dynamodb', caller: SWEEPER, kind: 'throttle' }), publish('late', 1)),
    pages: ['sweeps-incomplete', 16],
    says: { doctor: /DynamoDB throttled the index/ },
  },
]

/** One call of each function is denied. The function still runs, and Lambda's retry of a failed run must not hide that. */
export const DENIED_CALLS: readonly Failure[] = [
  {
    sections: [],
    what: 'the relay may not mark a row',
    cause: steps(
      deny(RELAY, 'dynamodb', 'BatchExecuteStatement'),
      deny(RELAY, 'dynamodb', 'UpdateItem'),
      publish(),
    ),
    pages: LATE,
  },
  {
    sections: [],
    what: 'the sweeper may not send an event',
    cause: steps(deny(SWEEPER, 'events', 'PutEvents'), publish('late', 1)),
    pages: LATE,
  },
  {
    sections: [],
    what: 'the redrive function may not change a row',
    cause: steps(deny(REDRIVE, 'dynamodb', 'UpdateItem'), makeDeadLetter, wait(4), moveNotices, wait(5)),
    pages: ['dead-letters', 4],
    says: { doctor: /1 event is dead/, status: /redrive queue +1 message/ },
  },
  {
    sections: [],
    what: 'the hourly check may not read the index',
    consumer: 'added',
    props: () => ({ ...RARE_SWEEPS, verify: true }),
    cause: steps(deny('Shop/Outbox/Verifier', 'dynamodb', 'Query'), publish()),
    pages: ['verify-failing', 5 * 60],
  },
  {
    ...WITH_CONSUMER,
    sections: [],
    what: 'a keeper may not upload a letter',
    cause: steps(denyUploads, backdateLetters, publish('dies')),
    pages: ['keeper-failing', 4 * 60],
  },
]

export const OTHER_FAILURES: readonly Failure[] = [
  {
    sections: ['no-heartbeat'],
    what: 'the sweeper is blocked',
    cause: steps(block(SWEEPER)),
    pages: ['no-heartbeat', 10],
  },
  {
    sections: ['relay-errors'],
    what: 'the relay crashes',
    cause: steps(crash(RELAY), publish()),
    pages: LATE,
    says: { doctor: /the relay crashed/ },
  },
  {
    sections: ['relay-failures'],
    what: 'Lambda gives up on a stream record',
    props: () => ({ relay: { maxRecordAge: Duration.minutes(2) } }),
    cause: steps(inject({ service: 'events', caller: RELAY, kind: 'server-error' }), publish()),
    pages: LATE,
    says: { doctor: /mapping discarded records/ },
  },
  {
    sections: ['handed-over'],
    what: 'one event keeps failing',
    cause: steps(refuse('InternalFailure'), publish()),
    pages: LATE,
    says: { doctor: /left for a retry/ },
  },
  {
    sections: ['outage'],
    what: 'EventBridge is down',
    cause: steps(inject({ service: 'events', operation: 'PutEvents', kind: 'server-error' }), publish()),
    pages: LATE,
    says: { doctor: /calls to EventBridge or DynamoDB failed/ },
  },
  {
    sections: ['table-throttles'],
    what: 'DynamoDB throttles the relay',
    cause: steps(inject({ service: 'dynamodb', caller: RELAY, kind: 'throttle' }), publish()),
    pages: LATE,
    says: { doctor: /DynamoDB throttled the table/ },
  },
  {
    sections: ['records-unreadable'],
    what: 'a row is edited',
    cause: steps(publishEdited({ obShard: 'R#us-east-1#99' })),
    pages: ['records-unreadable', 6],
  },
  {
    sections: ['archive-delay'],
    what: 'S3 denies a row that is seven hours overdue',
    props: () => ({ archive: true }),
    cause: steps(
      inject({ service: 's3', operation: 'PutObject', kind: 'error', code: 'AccessDenied' }),
      async (shop) => {
        const event = await shop.publish('old')
        await shop.cloud.clock.advance('10s')
        await editRow(shop, event, { obDue: newFence(shop.cloud.clock.now() - 7 * 3_600_000) })
      },
    ),
    pages: ['archive-delay', 4],
  },
  // The local KMS encrypts nothing, so the test sends what the bus would.
  {
    sections: ['bus-dead-letters'],
    what: "the bus's dead-letter queue gets a message",
    props: (stack) => ({ encryptionKey: new Key(stack, 'Key') }),
    cause: steps(send('Shop/Outbox/EventBusDeadLetterQueue')),
    pages: ['bus-dead-letters', 6],
  },
  {
    sections: ['dead-letters', 'new-dead-letters'],
    what: 'an event is invalid',
    cause: steps(makeDeadLetter),
    pages: ['dead-letters', 4],
  },
  {
    sections: ['notices-waiting'],
    what: 'a notice cannot be sent',
    cause: steps(inject({ service: 'sqs', caller: SWEEPER, kind: 'unavailable' }), makeDeadLetter),
    pages: ['dead-letters', 4],
    says: { doctor: /1 without a notice yet/ },
  },
  {
    sections: ['redrive-errors'],
    what: 'the redrive function crashes',
    cause: steps(crash(REDRIVE), makeDeadLetter, wait(4), moveNotices, wait(5)),
    pages: ['dead-letters', 4],
    says: { doctor: /1 event is dead/, status: /redrive queue +1 message/ },
  },
  {
    sections: ['redrives-failed'],
    what: 'a redrive cannot write',
    cause: steps(
      inject({ service: 'dynamodb', caller: REDRIVE, kind: 'server-error' }),
      makeDeadLetter,
      wait(4),
      moveNotices,
      wait(5),
    ),
    pages: ['dead-letters', 4],
    says: { doctor: /1 event is dead/, status: /redrive queue +1 message/ },
  },
  {
    sections: ['redrives-refused'],
    what: 'a redrive names no dead letter',
    cause: steps(send('Shop/Outbox/RedriveQueue')),
    pages: ['redrives-refused', 6],
  },
  {
    sections: ['events-missing'],
    what: "a consumer's queue is purged",
    consumer: 'added',
    props: () => ({ ...RARE_SWEEPS, verify: true }),
    cause: steps(
      publish('handled'),
      wait(1),
      disable(`${MAIL}/Mapping`),
      wait(1),
      publish(),
      wait(1),
      aws(`sqs purge-queue --queue-url ${MAIL}/Queue`),
    ),
    pages: ['events-missing', 2 * 60],
  },
  {
    sections: ['verify-failing'],
    what: 'the hourly check is blocked',
    props: () => ({ ...RARE_SWEEPS, verify: true }),
    cause: steps(block('Shop/Outbox/Verifier')),
    pages: ['verify-failing', 5 * 60],
  },
  {
    ...WITH_CONSUMER,
    sections: ['consumer-dead-letters', 'consumer-new-dead-letters'],
    what: 'a handler gives up',
    cause: steps(publish('dies')),
    pages: ['consumer-dead-letters', 6],
  },
  {
    ...WITH_CONSUMER,
    sections: ['consumer-stalled'],
    what: "a consumer's mapping is disabled",
    cause: steps(disable(`${MAIL}/Mapping`), wait(1), publish()),
    pages: ['consumer-stalled', 60],
  },
  {
    ...WITH_CONSUMER,
    sections: ['consumer-undelivered'],
    what: "a consumer's queue denies the bus",
    cause: steps(
      inject({
        service: 'sqs',
        caller: 'events.amazonaws.com',
        resource: `${MAIL}/Queue`,
        kind: 'error',
        code: 'AccessDenied',
      }),
      publish(),
    ),
    pages: ['consumer-undelivered', 6],
  },
  {
    ...WITH_CONSUMER,
    sections: ['consumer-failing'],
    what: 'a handler keeps throwing',
    cause: steps(publish('fails')),
    pages: ['consumer-failing', 35],
  },
  {
    ...WITH_CONSUMER,
    sections: ['consumer-crashing'],
    what: 'an event crashes its handler',
    cause: steps(publish('crashes')),
    pages: ['consumer-crashing', 45],
  },
  {
    ...WITH_CONSUMER,
    sections: ['keeper-failing'],
    what: 'a keeper is blocked',
    cause: steps(blockKeeper),
    pages: ['keeper-failing', 4 * 60],
  },
  {
    sections: ['subscriber-backlog'],
    what: "a subscriber cannot reach its consumer's queue",
    consumer: 'added',
    props: () => ({ ...RARE_SWEEPS, customEventBus: true }),
    cause: steps(unreachable('Queue'), publish()),
    pages: ['subscriber-backlog', 15],
  },
  {
    sections: ['subscriber-dropped'],
    what: 'a subscriber can reach neither queue',
    consumer: 'added',
    props: () => ({ ...RARE_SWEEPS, customEventBus: true }),
    cause: steps(unreachable('Queue'), unreachable('UndeliveredQueue'), publish()),
    pages: ['subscriber-dropped', 25 * 60],
  },
]

const IN_SECOND_STACK: ShopOptions = {
  consumer: 'standalone',
  props: () => RARE_SWEEPS,
  consumerProps: (stack) => ({ encryptionKey: new Key(stack, 'Key') }),
}
/** Even the first wait is long, so that the test need not sit through the short ones. */
const WITH_RARE_TRIES: ShopOptions = {
  ...IN_SECOND_STACK,
  consumerProps: (stack) => ({
    ...IN_SECOND_STACK.consumerProps?.(stack),
    retry: { backoffBase: Duration.hours(2), backoffCap: Duration.hours(2) },
  }),
}

/** Between two tries, nothing reports the failure. The alarm has to bridge that time. */
export const RARE_TRIES: readonly Failure[] = [
  {
    ...WITH_RARE_TRIES,
    sections: [],
    what: 'a handler in a second stack throws at tries that are up to two hours apart',
    cause: steps(publish('fails')),
    pages: ['consumer-failing', 125],
    lasts: 5 * 60,
  },
  {
    ...WITH_RARE_TRIES,
    sections: [],
    what: 'a handler in a second stack crashes at tries that are up to two hours apart',
    cause: steps(publish('crashes')),
    pages: ['consumer-crashing', 4 * 60 + 5],
    lasts: 5 * 60,
  },
]

/** Other kinds of consumer. */
export const OTHER_CONSUMERS: readonly Failure[] = [
  {
    ...IN_SECOND_STACK,
    sections: [],
    what: 'a handler in a second stack gives up',
    cause: steps(publish('dies')),
    pages: ['consumer-new-dead-letters', 6],
  },
  {
    ...IN_SECOND_STACK,
    sections: [],
    what: "a second stack's keeper may not upload a letter",
    cause: steps(denyUploads, backdateLetters, publish('dies')),
    pages: ['keeper-failing', 4 * 60],
  },
  {
    ...WITH_CONSUMER,
    consumerProps: () => ({ fifo: true }),
    sections: [],
    what: "a FIFO consumer's handler keeps throwing",
    cause: steps(publish('fails'), publish('fails')),
    pages: ['consumer-failing', 35],
    lasts: 2 * 60,
  },
  {
    ...WITH_CONSUMER,
    consumerProps: () => ({ fifo: true }),
    sections: [],
    what: "an event crashes a FIFO consumer's handler",
    cause: steps(publish('crashes'), publish('crashes')),
    pages: ['consumer-crashing', 45],
    lasts: 2 * 60,
  },
]
