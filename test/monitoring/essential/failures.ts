// A failure for each section of the runbook, and the essential alarm that must report it.

import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { Duration } from 'aws-cdk-lib'
import { Key } from 'aws-cdk-lib/aws-kms'
import { jsonResponse } from 'serverless-outbox/local'
import { newFence } from '../../../lib/store/row.js'
import { runAwsCli } from '../../operations/aws-cli.js'
import { killCaller, REDRIVE, RELAY, SWEEPER } from '../../support/cloud/outbox-cloud.js'
import { editRow } from '../../support/cloud/rows.js'
import type { Shop, ShopOptions } from './set-up.js'

export interface Failure extends ShopOptions {
  /** The alarms that are about this failure in the full set. */
  readonly sections: readonly string[]
  readonly what: string
  readonly cause: (shop: Shop) => Promise<unknown>
  readonly pages: readonly [alarm: string, withinMinutes: number]
  /** What each command must then say. */
  readonly says?: { readonly doctor: RegExp; readonly status?: RegExp }
}

type Step = (shop: Shop) => unknown
type Fault = Parameters<Shop['cloud']['faults']['inject']>[0]

const MAIL = 'Shop/Outbox/Mail'

const steps =
  (...all: Step[]) =>
  async (shop: Shop): Promise<void> => {
    for (const step of all) await step(shop)
  }
const publish =
  (text = 'late', delaySeconds?: number): Step =>
  (shop) =>
    shop.publish(text, delaySeconds)
const wait =
  (minutes: number): Step =>
  ({ cloud }) =>
    cloud.clock.advance(minutes * 60_000)
const inject =
  (fault: Fault): Step =>
  ({ cloud }) =>
    cloud.faults.inject(fault)
const refuse = (code: string): Step =>
  inject({
    service: 'events',
    operation: 'PutEvents',
    kind: 'partial',
    code,
    entries: ({ Detail }) => String(Detail).includes('"late"'),
  })
const deny = (caller: string, service: string, operation: string): Step =>
  inject({ service, operation, caller, kind: 'error', code: 'AccessDenied', status: 403 })
/** Shows the keeper letters that are eight days old. Simulating those days would take minutes. */
const backdateLetters: Step = ({ cloud }) =>
  cloud.intercept(async ({ caller, operation }, next) => {
    const response = await next()
    if (caller.name !== cloud.logicalId(`${MAIL}/Keeper`) || operation !== 'ReceiveMessage') return response
    const backdate = (name: string, value: unknown) =>
      name === 'SentTimestamp' ? String(Number(value) - 8 * 86_400_000) : value
    return jsonResponse(JSON.parse(Buffer.from(response.body).toString(), backdate))
  })
const unreachable = (queue: string): Step =>
  inject({
    service: 'sqs',
    caller: 'events.amazonaws.com',
    resource: `${MAIL}/${queue}`,
    kind: 'unavailable',
  })
/** A construct's path in the command stands for its physical ID. */
const aws =
  (command: string): Step =>
  ({ cloud }) =>
    runAwsCli(
      cloud,
      command.split(' ').map((word) => (word.startsWith('Shop/') ? cloud.physicalId(word) : word)),
    )
const block = (fn: string): Step =>
  aws(`lambda put-function-concurrency --function-name ${fn} --reserved-concurrent-executions 0`)
const disable = (mapping: string): Step =>
  aws(`lambda update-event-source-mapping --uuid ${mapping} --no-enabled`)
const send =
  (queue: string): Step =>
  ({ cloud, queues }) =>
    queues.send(new SendMessageCommand({ QueueUrl: cloud.physicalId(queue), MessageBody: '{}' }))
/** The function dies at its first call to DynamoDB. By then, a sweeper has sent its heartbeat. */
const crash =
  (fn: string): Step =>
  ({ cloud }) =>
    cloud.intercept(async (call, next) =>
      call.caller.name === cloud.logicalId(fn) && call.service === 'dynamodb'
        ? killCaller(cloud, call)
        : next(),
    )
const publishEdited =
  (edit: Record<string, string>): Step =>
  async (shop) =>
    editRow(shop, await shop.publish('edited', 1), edit)
const makeDeadLetter = publishEdited({ obDetail: 'broken' })
const moveNotices: Step = (shop) => {
  const arn = (id: string) => shop.cloud.attribute(`Shop/Outbox/${id}`, 'Arn')
  return aws(
    `sqs start-message-move-task --source-arn ${arn('DeadLetterQueue')} --destination-arn ${arn('RedriveQueue')}`,
  )(shop)
}
/** For failures that take hours, and have nothing to do with the sweeper. */
const RARE_SWEEPS = { sweeper: { interval: Duration.hours(1) } }
const WITH_CONSUMER: ShopOptions = { consumer: 'added', props: () => RARE_SWEEPS }
const LATE: Failure['pages'] = ['oldest-pending-age', 8]

/** The choice of the essential alarms rests on these. */
export const DECIDING_FAILURES: readonly Failure[] = [
  {
    sections: ['oldest-pending-age'],
    what: 'scheduled events fall due faster than the sweeper sends them',
    props: () => ({ sweeper: { maxPublishRate: 1 } }),
    cause: steps(...Array.from({ length: 250 }, (_, index) => publish(`due-${index}`, 1))),
    pages: LATE,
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
    props: () => ({ ...RARE_SWEEPS, archive: true, verify: { hourly: true } }),
    cause: steps(deny('Shop/Outbox/Verifier', 'dynamodb', 'Query'), publish()),
    pages: ['verify-failing', 5 * 60],
  },
  {
    ...WITH_CONSUMER,
    sections: [],
    what: 'a keeper may not upload a letter',
    cause: steps(deny(`${MAIL}/Keeper`, 's3', 'PutObject'), backdateLetters, publish('dies')),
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
    pages: ['events-missing', 26 * 60],
  },
  {
    sections: ['verify-failing'],
    what: 'the nightly check is blocked',
    props: () => ({ ...RARE_SWEEPS, verify: true }),
    cause: steps(block('Shop/Outbox/Verifier')),
    pages: ['verify-failing', 52 * 60],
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
    cause: steps(block(`${MAIL}/Keeper`)),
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
