// The kinds of consumer, the ways in which an event can be stuck, and healthy apps that look a little like those.

import type { ReturnReason } from '../../../lib/consumer/settle/attempt.js'
import { PermanentError, RetryLaterError } from '../../../lib/index.js'
import { type Conditions, type Kind, never, type Scenario, type World } from './simulate-alarms.js'

const MINUTE = 60
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

const withTurns = { effects: 'outside', asksForTurns: true } as const

export const KINDS = {
  transactional: { effects: 'transaction' },
  outside: { effects: 'outside' },
  repeatable: { effects: 'repeatable' },
  ordered: { effects: 'transaction', order: 'fromFirst' },
  FIFO: { effects: 'transaction', fifo: true },
  batch: { effects: 'transaction', batch: { maxEvents: 10 } },
  limited: { effects: 'outside', rate: [2, 1] },
  'limited FIFO': { effects: 'outside', rate: [2, 1], fifo: true },
  withTurns: { ...withTurns, rate: [2, 1] },
  '12 a minute': { ...withTurns, rate: [12, 60] },
} satisfies Record<string, Kind>

export interface Row extends Scenario {
  readonly title: string
  /** @default - each of `KINDS` */
  readonly kinds?: Readonly<Record<string, Kind>>
  /** How long it runs. By then, a stuck event must have raised an alarm, and a healthy consumer must have finished. */
  readonly minutes: number
  /** A row with a backlog takes seconds, so it only runs beside the trickle that makes it hardest to judge. */
  readonly hasBacklog?: boolean
  /** Whether its trouble affects every event. It then also runs while new events keep arriving. */
  readonly stopsAll?: boolean
  /** Whether only `npm run test:long` runs it. */
  readonly isLong?: boolean
  /** Whether the row does not hold in this case. docs/guarantees.md names the cases that stay silent. */
  readonly isException?: (kind: Kind, conditions: Conditions) => boolean
}

interface StuckRow extends Row {
  /** The one of the recommended alarms that fires, or `dead letter` if the event becomes one. */
  readonly raises: 'an alarm' | 'consumer-failing' | 'consumer-crashing' | 'consumer-stalled' | 'dead letter'
}

const kindsWith = (fits: (kind: Kind) => unknown) =>
  Object.fromEntries(Object.entries<Kind>(KINDS).filter(([, kind]) => fits(kind)))
const LIMITED = kindsWith(({ rate }) => rate)
const COUNTING = kindsWith(({ rate, order }) => rate ?? order)
const MAILING = { '12 a minute': KINDS['12 a minute'] }

function fail(error: unknown = new Error('Down')): never {
  throw error
}
const pause = (seconds: number) =>
  fail(new RetryLaterError('TooManyRequests', { seconds, pausesRateLimit: true }))
const later = (seconds: number) => fail(new RetryLaterError('Busy', { seconds }))
const onlyStuck = (act: (world: World) => unknown) => (id: string, world: World) =>
  id === 'stuck' && act(world)
const denies =
  (requests: RegExp, from = 0, to = Infinity) =>
  (request: string, { time }: World) =>
    void (requests.test(request) && time() >= from && time() < to && fail(new Error('Denied')))
const LIMIT_TABLE = /"(TURNS|TRIES#)/

/** The first event is `stuck`. */
const backlog =
  (count: number, options: (index: number) => Parameters<World['send']>[1] = () => ({})) =>
  ({ send }: World) => {
    for (let index = 0; index < count; index += 1)
      send(index === 0 ? 'stuck' : `job-${index}`, options(index))
  }

/** A provider that allows this many calls a minute, as under a limit on tokens. */
const tokens =
  (calls: number) =>
  (_: string, { count, time }: World) =>
    count(`minute ${Math.floor(time() / MINUTE)}`) > calls && pause(MINUTE - (time() % MINUTE))

const sometimes =
  (share: number, act: () => unknown) =>
  (_: string, { random }: World) =>
    random() < share && act()

const failing = { raises: 'consumer-failing', minutes: 35 } as const
// If these stop all events, `consumer-stalled` can be the only alarm.
const pausing = { raises: 'an alarm', minutes: 90, kinds: LIMITED } as const
// Among new events, only a warm process sees both the trouble and an old message.
const pausingAll = {
  ...pausing,
  stopsAll: true,
  isException: (_: Kind, { isCold, isBusy }: Conditions) => isCold && isBusy === true,
}

/** Each reason to give a message back needs a row, in which it occurs. Under `notSettled`, none of our code gives it back. */
export const STUCK: Record<ReturnReason | 'notSettled', readonly [StuckRow, ...StuckRow[]]> = {
  failed: [
    { ...failing, title: 'the handler throws', call: onlyStuck(() => fail()) },
    { ...failing, title: 'every call fails', stopsAll: true, call: () => fail() },
    { ...failing, title: 'the handler hangs', call: onlyStuck(never) },
    {
      ...failing,
      title: 'the handler keeps asking for a minute',
      call: onlyStuck(() => later(MINUTE)),
      minutes: 45,
    },
    // The wait that a RetryLaterError asks for is an exception, so this alarm comes with the next try.
    {
      ...failing,
      title: 'the handler asks for three hours',
      call: onlyStuck(() => later(3 * HOUR)),
      minutes: 200,
    },
    {
      ...failing,
      title: 'the handler throws, and SQS refuses all calls',
      call: onlyStuck(() => fail()),
      request: denies(/QueueUrl/),
    },
    {
      ...failing,
      title: 'the inbox refuses the event',
      kinds: kindsWith(({ effects }) => effects !== 'repeatable'),
      request: denies(/INBOX#C0#(outside#)?stuck/),
    },
    {
      ...failing,
      title: 'every call of a mailing fails',
      ...{ kinds: MAILING, hasBacklog: true, stopsAll: true, begin: backlog(1_500), call: () => fail() },
      // The retries wait behind the backlog, which keeps processes warm on AWS.
      isException: (_, { isCold }) => isCold,
    },
  ],
  refused: [
    {
      ...failing,
      title: 'its version is too new',
      begin: ({ send }) => send('stuck', { schemaVersion: 9 }),
    },
  ],
  uncounted: [
    {
      ...failing,
      title: 'the handler throws, and its failures cannot be stored',
      kinds: COUNTING,
      call: onlyStuck(() => fail()),
      request: denies(/^(Transact|Update).*TRIES#/),
    },
  ],
  deadLetterRefused: [
    {
      ...failing,
      title: 'SQS refuses its dead letter',
      call: onlyStuck(() => fail(new PermanentError('Invalid'))),
      request: denies(/^SendMessage/),
    },
  ],
  early: [
    {
      title: 'an earlier event never comes',
      ...{ raises: 'consumer-stalled', minutes: 120, kinds: { ordered: KINDS.ordered } },
      begin: ({ send }) => send('stuck', { version: 2 }),
    },
  ],
  noTime: [
    {
      ...failing,
      title: 'the event before it hangs',
      kinds: kindsWith(({ batch, fifo, rate }) => !batch && !fifo && rate?.[1] !== MINUTE),
      begin: backlog(3, (index) => ({ aggregate: 'one', version: index + 1 })),
      call: onlyStuck(never),
    },
  ],
  noTurn: [
    {
      ...pausingAll,
      title: "another consumer's event keeps pausing the limit",
      kinds: { 'two consumers': { ...withTurns, rate: [2, 1], consumers: 2 } },
      async begin({ send, sleep }) {
        send('too large', { consumer: 1 })
        await sleep(MINUTE)
        send('stuck')
      },
      call: () => pause(DAY),
    },
  ],
  paused: [
    { ...pausingAll, title: 'every call gets a pause of a day', call: () => pause(DAY) },
    {
      ...pausingAll,
      title: 'every call gets a pause of 20 minutes',
      call: () => pause(20 * MINUTE),
    },
    {
      ...pausingAll,
      title: 'every call gets a pause of 20 minutes, and no process lives for an hour',
      // The waiting messages all come at a pause's end. Most of the processes that they start are then idle until they end.
      kinds: { '50 a second': { ...withTurns, rate: [50, 1], handlerTime: 2 } },
      call: () => pause(20 * MINUTE),
    },
    {
      ...pausingAll,
      title: 'every call gets a pause of a day, but half of the events need no call',
      // Without `withTurns`, those events look like calls that succeed.
      ...{ kinds: { limited: KINDS.limited }, minutes: 120 },
      call: (id, { sleep }) => (/[02468]$/.test(id) ? sleep(1.5) : pause(DAY)),
    },
    {
      ...pausingAll,
      title: 'every call gets a pause of ten minutes',
      call: () => pause(10 * MINUTE),
      isException: (_, { isCold }) => isCold,
    },
    { ...pausingAll, title: 'one event gets pauses of a day', call: onlyStuck(() => pause(DAY)) },
    {
      ...pausingAll,
      title: 'every call gets a pause of a minute',
      call: () => pause(MINUTE),
      isException: (_, { isCold }) => isCold,
    },
    {
      ...pausing,
      title: 'one event gets pauses of a minute',
      call: onlyStuck(() => pause(MINUTE)),
      isException: (_, { isCold, trickle }) => isCold || trickle?.[0] === 'succeed',
    },
    {
      ...pausingAll,
      title: 'a mailing with skipped events has used up its quota',
      ...{ kinds: MAILING, hasBacklog: true, call: () => pause(DAY) },
      begin: backlog(1_200, (index) => ({ isSkipped: index % 4 === 1 })),
    },
  ],
  limitFailed: [
    {
      ...pausingAll,
      title: "the limit's table fails",
      request: denies(LIMIT_TABLE),
      minutes: 60,
    },
    {
      ...failing,
      title: "the handler has thrown, and the limit's table fails only for reads",
      ...{ kinds: LIMITED, minutes: 60, call: onlyStuck(() => fail()) },
      request: denies(/^GetItem.*TRIES#/),
    },
    {
      ...failing,
      title: "the handler has asked for an hour, and the limit's table fails only for reads",
      ...{ kinds: LIMITED, minutes: 180, call: onlyStuck(() => later(HOUR)) },
      request: denies(/^GetItem.*TRIES#/),
    },
    {
      ...failing,
      title: "a slow limit's table fails only for reads",
      kinds: { '1 a minute': { ...withTurns, rate: [1, 60], timeout: 330 } },
      ...{ minutes: 90, call: onlyStuck(() => fail()), request: denies(/^GetItem.*TRIES#/) },
      // Each try takes minutes, so the receive count rises no faster than while it waits.
      isException: (_, { isCold }) => isCold,
    },
  ],
  inProgress: [
    {
      ...failing,
      title: 'its inbox record stays in progress',
      kinds: LIMITED,
      minutes: 60,
      request(request) {
        const Item = {
          obInboxStatus: { S: 'INPROGRESS' },
          obInProgressUntil: { N: `${Date.now() + HOUR * 1000}` },
        }
        if (/^UpdateItem.*#stuck/.test(request))
          fail(Object.assign(new Error(), { name: 'ConditionalCheckFailedException', Item }))
      },
    },
  ],
  slowVerification: [
    { ...failing, title: 'verifying its context hangs', verify: onlyStuck(never), minutes: 90 },
  ],
  lastTryPutOff: [
    {
      title: 'it fails after a week in the queue',
      ...{ raises: 'dead letter', minutes: 30, kinds: { batch: KINDS.batch }, call: onlyStuck(() => fail()) },
      begin: ({ send }) => send('stuck', { age: 8 * DAY }),
    },
  ],
  notSettled: [
    {
      title: 'it crashes the function',
      raises: 'consumer-crashing',
      minutes: 35,
      call: onlyStuck(({ crash }) => crash()),
    },
    {
      title: 'the function fails to start for it',
      ...{ raises: 'consumer-crashing', minutes: 35 },
      lambda: (ids) => ids.includes('stuck') && 'fails to start',
    },
    {
      title: 'the mapping is off',
      raises: 'consumer-stalled',
      minutes: 60,
      stopsAll: true,
      isMappingOff: true,
    },
    {
      title: 'Lambda throttles all invocations',
      raises: 'consumer-stalled',
      minutes: 60,
      stopsAll: true,
      lambda: () => 'throttles',
    },
    {
      title: 'Lambda throttles 97% of the invocations',
      ...{ raises: 'consumer-stalled', minutes: 120, stopsAll: true },
      lambda: (ids, { count }) => (count('invocation') % 33 > 0 || ids.includes('stuck')) && 'throttles',
      isException: ({ rate }) => rate !== undefined,
    },
  ],
}

const once = (act: () => unknown) => onlyStuck(({ count }) => count('call') === 1 && act())
const oneKind = (name: string, settings: Partial<Kind>) => ({
  kinds: { [name]: { ...withTurns, ...settings } },
  hasBacklog: true,
})

export const HEALTHY: readonly Row[] = [
  { title: 'nothing goes wrong', minutes: 60 },
  { title: 'an event fails once', minutes: 60, call: once(fail) },
  { title: 'an event asks for an hour once', minutes: 90, call: once(() => later(HOUR)) },
  {
    title: 'the provider is down for five minutes',
    ...{ minutes: 60, begin: backlog(20) },
    call: (_, { time }) => time() < 5 * MINUTE && fail(),
  },
  {
    title: 'the provider asks for pauses of a day, but recovers after 40 minutes',
    ...{ minutes: 120, kinds: LIMITED, stopsAll: true },
    // The skipped event is deleted at once. Otherwise the consumer would count as stalled before the provider recovers.
    begin: backlog(2, (index) => ({ isSkipped: index === 0 })),
    call: (_, { time }) => time() < 40 * MINUTE && pause(DAY),
  },
  {
    title: 'events poll for five minutes',
    ...{ minutes: 60, begin: backlog(20) },
    call: (id, { time }) => id.startsWith('job') && time() < 5 * MINUTE && later(5),
  },
  {
    title: 'the handler is too slow for a whole batch',
    ...{ minutes: 90, kinds: kindsWith(({ batch }) => !batch) },
    begin: backlog(100, (index) => ({ aggregate: `${Math.floor(index / 10)}`, version: (index % 10) + 1 })),
    call: (_, { sleep }) => sleep(8),
  },
  {
    title: 'a burst comes 25 minutes after a slow event',
    ...{ minutes: 90, kinds: { slow: { effects: 'outside', timeout: 900 } }, hasBacklog: true },
    async begin({ send, sleep }) {
      send('slow')
      await sleep(25 * MINUTE)
      for (let index = 0; index < 30; index += 1) send(`job-${index}`)
    },
    call: (_, { sleep }) => sleep(5 * MINUTE),
  },
  {
    title: 'Lambda throttles half of the invocations',
    ...{ minutes: 90, begin: backlog(20) },
    lambda: (_, { count }) => count('invocation') % 2 === 0 && 'throttles',
  },
  {
    title: 'Lambda throttles all invocations for 15 minutes',
    ...{
      minutes: 90,
      kinds: { quick: { effects: 'outside', timeout: 10 } },
      hasBacklog: true,
      begin: backlog(20),
    },
    lambda: (_, { time }) => time() < 15 * MINUTE && 'throttles',
  },
  {
    title: '40 events are held for half an hour',
    ...{ minutes: 90, kinds: { ordered: KINDS.ordered }, hasBacklog: true },
    async begin({ send, sleep }) {
      for (let index = 20; index < 60; index += 1)
        send(`job-${index}`, { aggregate: `${index % 20}`, version: 1 + Math.floor(index / 20) })
      await sleep(30 * MINUTE)
      for (let index = 0; index < 20; index += 1) send(`job-${index}`, { aggregate: `${index}` })
    },
  },
  {
    title: "a single pause ends during a minute's fault of the limit's table",
    ...{ minutes: 90, kinds: LIMITED, begin: backlog(30), request: denies(LIMIT_TABLE, 890, 960) },
    call: (_, { time }) => time() < 10 * MINUTE && pause(HOUR),
  },
  {
    title: "short pauses slow a backlog down, and the limit's table fails for a minute",
    ...{ minutes: 240, kinds: { withTurns: KINDS.withTurns }, hasBacklog: true },
    ...{ begin: backlog(300), call: tokens(4), request: denies(LIMIT_TABLE, 70 * MINUTE, 71 * MINUTE) },
  },
  {
    title: "short pauses slow a small backlog down, and the limit's table fails for five minutes",
    ...{ minutes: 240, kinds: { withTurns: KINDS.withTurns }, hasBacklog: true, isLong: true },
    ...{ begin: backlog(100), call: tokens(2), request: denies(LIMIT_TABLE, 30 * MINUTE, 35 * MINUTE) },
  },
  {
    title: 'short pauses slow a mailing down, and one pause takes 15 minutes',
    ...{ isLong: true, minutes: 180, kinds: MAILING, hasBacklog: true, begin: backlog(700) },
    call: (id, world) =>
      Math.abs(world.time() - 100 * MINUTE) < MINUTE ? pause(15 * MINUTE) : tokens(6)(id, world),
  },
  {
    title: 'short pauses slow a backlog down, and a new event gets a single pause of 20 minutes',
    ...{ minutes: 240, kinds: { withTurns: KINDS.withTurns }, hasBacklog: true },
    async begin(world) {
      backlog(300)(world)
      for (let index = 0; index < 80; index += 1) {
        await world.sleep(MINUTE - 0.1)
        world.send(`new-${index}`)
      }
    },
    call(id, world) {
      const isLate = id.startsWith('new') && Number(id.slice('new-'.length)) > 62
      return isLate && world.count('late call') === 1 ? pause(20 * MINUTE) : tokens(4)(id, world)
    },
    // A new process cannot know that the old messages' receives come from short pauses.
    isException: (_, { isCold }) => isCold,
  },
  {
    title: 'one call of a mailing gets a pause of an hour, which ends after 15 minutes',
    ...{ minutes: 120, kinds: MAILING, hasBacklog: true, begin: backlog(900) },
    call: (_, { time, count }) => time() > 65 * MINUTE && count('late call') === 1 && pause(HOUR),
    // A process that has made no other call takes this for a used-up quota.
    isException: (_, { isCold }) => isCold,
  },
  {
    title: '5% of the calls of a mailing fail',
    ...{ minutes: 180, kinds: MAILING, hasBacklog: true, begin: backlog(1_200), call: sometimes(0.05, fail) },
  },
  {
    title: 'a slow provider has a backlog',
    ...oneKind('handlerTime', { rate: [12, 60], handlerTime: 30, timeout: 200 }),
    ...{ isLong: true, minutes: 120, begin: backlog(1_000), call: (_, { sleep }) => sleep(30) },
  },
  {
    title: 'a fifth of the calls of a backlog get a short pause',
    ...oneKind('30 an hour', { rate: [30, HOUR], timeout: 660 }),
    ...{ minutes: 8 * 60, begin: backlog(80), call: sometimes(0.2, () => pause(MINUTE)) },
  },
  {
    title: 'each consumer has a backlog, and a tenth of the calls get a short pause',
    ...oneKind('three at 70 an hour', { rate: [70, HOUR], timeout: 900, consumers: 3 }),
    ...{ minutes: 8 * 60, call: sometimes(0.1, () => pause(MINUTE)) },
    begin: backlog(300, (index) => ({ consumer: index % 3 })),
  },
  {
    title: 'a mailing takes two days, and 5% of its calls get a short pause',
    ...oneKind('1 a minute', { rate: [1, 60], timeout: 330, backlogAlarmAfter: 4 * DAY }),
    ...{ isLong: true, minutes: 56 * 60, begin: backlog(2_600), call: sometimes(0.05, () => pause(MINUTE)) },
  },
]
