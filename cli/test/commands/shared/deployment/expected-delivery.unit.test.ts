import { describe, expect, it } from 'vitest'
import { subscribedText, subscriptionMark } from '../../../../../lib/subscribed-variable.js'
import type { AwsClients } from '../../../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../../../commands/shared/aws/find-outbox.js'
import { listAwaitedReleases } from '../../../../commands/shared/deployment/announcements.js'
import { isSamePattern } from '../../../../commands/shared/deployment/deployed-route.js'
import { createDeployment } from '../../../../commands/shared/deployment/deployment.js'
import {
  expectedDelivery,
  findRelease,
  wantsNow,
} from '../../../../commands/shared/deployment/expected-delivery.js'
import { buildSubscription } from '../../../../commands/shared/deployment/subscription-periods.js'
import { buildTimeline } from '../../../../commands/shared/deployment/timeline.js'

const QUEUE = 'arn:aws:sqs:eu-west-1:111122223333:mail'
const CUSTOM_BUS = 'arn:aws:events:eu-west-1:111122223333:event-busv2/shop/1'

const resource = (id: string, ResourceType: string, properties?: object) => ({
  LogicalResourceId: id,
  PhysicalResourceId: id,
  ResourceType,
  ResourceStatus: 'UPDATE_COMPLETE',
  ResourceProperties: properties && JSON.stringify(properties),
})
type Resource = ReturnType<typeof resource>

const deleted = (one: Resource): Resource => ({
  ...one,
  ResourceStatus: 'DELETE_COMPLETE',
  ResourceProperties: undefined,
})
const lambda = (id: string, Variables: object) =>
  resource(id, 'AWS::Lambda::Function', { Environment: { Variables } })
const sweeper = (OUTBOX_SOURCE: string, OUTBOX_EVENT_BUS_ARN = 'shop') =>
  lambda('Sweeper', { OUTBOX_RELAY_MAPPING_ID: 'm', OUTBOX_SOURCE, OUTBOX_EVENT_BUS_ARN })
const handler = (handledTypes?: string[] | '*', more: object = {}) =>
  lambda('Handler', {
    OUTBOX_CONSUMER_NAME: 'Mail',
    OUTBOX_PARTIAL_RESPONSES_QUEUE_ARN: QUEUE,
    OUTBOX_INBOX_TABLE_NAME: 'inbox',
    OUTBOX_SUBSCRIBED: subscribedText({ handledTypes }),
    ...more,
  })
const rule = (types: string[], pattern: object = {}, more: object = {}, id = 'Rule') =>
  resource(id, 'AWS::Events::Rule', {
    EventBusName: 'shop',
    EventPattern: { source: ['shop'], 'detail-type': types, ...pattern },
    Targets: [{ Arn: QUEUE }],
    ...more,
  })

/** It takes ten milliseconds, and changes its resources halfway. */
type Deployed = readonly [startedAt: number, resources: readonly Resource[], status?: string]

function historyOf(StackId: string, deployments: readonly Deployed[]) {
  const StackEvents = deployments
    .flatMap(([at, resources, status = 'UPDATE_COMPLETE']) => [
      { PhysicalResourceId: StackId, ResourceStatus: 'UPDATE_IN_PROGRESS', at },
      ...resources.map((one) => ({ ...one, at: at + 5 })),
      { PhysicalResourceId: StackId, ResourceStatus: status, at: at + 10 },
    ])
    .map(({ at, ...event }) => ({ ...event, StackId, Timestamp: new Date(at) }))
    .reverse()
  const StackResourceSummaries = deployments.flatMap(([, resources]) => resources)
  const clients = { cloudFormation: { send: async () => ({ StackEvents, StackResourceSummaries }) } }
  return createDeployment(clients as unknown as AwsClients, {} as OutboxResources).history(StackId, {
    now: 1_000,
  })
}

async function setUp(shop: readonly Deployed[], other: readonly Deployed[] = []) {
  const histories = [
    await historyOf('Shop', [[0, [sweeper('shop')]], ...shop]),
    await historyOf('Other', other),
  ]
  const timeline = buildTimeline(histories, { sweeperFunctionName: 'Sweeper', environment: {} })
  const subscription = buildSubscription(timeline, { name: 'Mail', queueArn: QUEUE, stack: 'Shop' }, 250)
  if (subscription === undefined) throw new Error('no subscription')
  const expectations = (type: string, times: number[], more: object = {}): string[] =>
    times.map((at) => {
      const expectation = expectedDelivery(subscription, { source: 'shop', type, detail: {}, ...more }, at)
      return expectation.kind === 'earlier' ? expectation.kind : Object.values(expectation).join(' ')
    })
  return { timeline, subscription, expectations }
}

const FIRST: Deployed = [100, [handler(['A']), rule(['A'])]]
const WITH_B = [handler(['A', 'B']), rule(['A', 'B'])]

describe('a subscription counts', () => {
  it('from the end of its deployment if it is new, and from the start if it changed', async () => {
    const { expectations } = await setUp([FIRST, [200, WITH_B]])
    expect(expectations('A', [109, 110, 205])).toEqual(['earlier', 'expected', 'expected'])
    expect(expectations('B', [199, 200])).toEqual(['earlier', 'expected'])
    expect(expectations('C', [300])).toEqual(['unwanted'])
  })

  it("from the start of the parent's deployment in a nested stack", async () => {
    const nested = [resource('Other', 'AWS::CloudFormation::Stack')]
    const { expectations } = await setUp(
      [
        [100, nested],
        [200, nested],
      ],
      [FIRST, [204, WITH_B]],
    )
    expect(expectations('B', [199, 200])).toEqual(['earlier', 'expected'])
  })

  it('the same if the stack reports its progress in the middle of a deployment', async () => {
    const progress = { ...resource('Shop', ''), ResourceStatus: 'CREATE_IN_PROGRESS' }
    const { expectations } = await setUp([
      [100, [handler(['A']), progress, rule(['A']), progress], 'CREATE_COMPLETE'],
      [200, [{ ...progress, ResourceStatus: 'UPDATE_IN_PROGRESS' }, ...WITH_B]],
    ])
    expect(expectations('A', [109, 110, 300])).toEqual(['earlier', 'expected', 'expected'])
    expect(expectations('B', [199, 200])).toEqual(['earlier', 'expected'])
  })

  const otherRule = (types: string[]) => rule(types, {}, { Targets: [{ Arn: 'other' }] }, 'OtherRule')
  const otherHandler = (handledTypes: string[]) =>
    lambda('OtherHandler', {
      OUTBOX_CONSUMER_NAME: 'Other',
      OUTBOX_PARTIAL_RESPONSES_QUEUE_ARN: 'other',
      OUTBOX_SUBSCRIBED: subscribedText({ handledTypes }),
    })

  it.each([
    ['loses its rule', deleted(otherRule([])), 'earlier'],
    ['loses the type', otherRule(['A']), 'earlier'],
    ['loses its handler', otherHandler(['A']), 'earlier'],
    ['keeps the type', otherRule(['B']), 'expected'],
  ])('from the end only for a type that it takes over: another target %s', async (_, change, during) => {
    const { expectations } = await setUp([
      [50, [otherRule(['A', 'B']), otherHandler(['A', 'B'])]],
      FIRST,
      [200, [...WITH_B, change]],
    ])
    expect(expectations('B', [205, 210])).toEqual([during, 'expected'])
    expect(expectations('A', [205])).toEqual(['expected'])
  })

  it("as a doubt if it was left on the outbox's former source", async () => {
    const { expectations } = await setUp([FIRST, [200, [sweeper('store')]]])
    expect(expectations('A', [250], { source: 'store' })).toEqual(['maybe formerSource'])
    expect(expectations('B', [250], { source: 'store' })).toEqual(['unwanted'])
    expect(expectations('A', [250], { source: 'bank' })).toEqual(['unwanted'])
  })

  it('only for the types that it still has', async () => {
    const { expectations } = await setUp([[50, WITH_B], FIRST])
    expect(expectations('B', [70])).toEqual(['unwanted'])
  })

  it('not at all if its deployment was rolled back', async () => {
    const { expectations } = await setUp([FIRST, [200, WITH_B, 'UPDATE_ROLLBACK_COMPLETE'], [300, WITH_B]])
    expect(expectations('B', [207, 250, 300])).toEqual(['earlier', 'earlier', 'expected'])
    expect(expectations('A', [207])).toEqual(['expected'])
  })

  it('not yet while its deployment runs', async () => {
    const { expectations } = await setUp([FIRST, [200, WITH_B, 'UPDATE_COMPLETE_CLEANUP_IN_PROGRESS']])
    expect([...expectations('A', [150]), ...expectations('B', [207])]).toEqual([
      'expected',
      'maybe deploying',
    ])
  })

  it.each([{ State: 'DISABLED' }, { EventBusName: 'far' }])('as new after a rule with %o', async (more) => {
    const { expectations } = await setUp([[50, [handler(['A']), rule(['A'], {}, more)]], FIRST])
    expect(expectations('A', [109, 110])).toEqual(['maybe noDeployedRule', 'expected'])
  })

  it('with a rule of another stack, while that exists', async () => {
    const own = rule(['B'], {}, {}, 'Own')
    const { expectations } = await setUp(
      [[100, [handler('*'), rule(['A'])]]],
      [
        [200, [own]],
        [300, [deleted(own)]],
        [400, [own]],
      ],
    )
    expect(expectations('B', [150, 250, 350, 450])).toEqual(['earlier', 'expected', 'earlier', 'expected'])
  })

  it('through the replacement of its rule, and a move to a v2 bus', async () => {
    const replacement = { ...rule(['A']), PhysicalResourceId: 'Second' }
    const subscriber = resource('Subscriber', 'AWS::EventsV2::Subscriber', {
      EventBusArn: CUSTOM_BUS,
      FilterConfiguration: { Filters: [{ Scope: 'SYSTEM_METADATA', Pattern: '{"aws:DetailType":["A"]}' }] },
      InvokeConfiguration: { TargetArn: QUEUE },
    })
    const { expectations } = await setUp([
      FIRST,
      [200, [replacement, deleted(rule([]))]],
      [300, [sweeper('shop', CUSTOM_BUS), subscriber, deleted(replacement)]],
    ])
    expect(expectations('A', [150, 250, 302, 350])).toEqual(['expected', 'expected', 'expected', 'expected'])
  })

  it("for the rows of the outbox's former source", async () => {
    const { expectations, subscription } = await setUp([
      FIRST,
      [200, [sweeper('store'), rule(['A'], { source: ['store'] })]],
    ])
    expect(expectations('A', [150, 250])).toEqual(['expected', 'expected'])
    expect(['shop', 'store', 'bank'].map((source) => wantsNow(subscription, { source, type: 'A' }))).toEqual([
      'yes',
      'yes',
      'no',
    ])
  })
})

it.each([
  ['added', [['shop', 'bank']]],
  ['added and removed', [['shop', 'bank'], ['shop']]],
  [
    'made the default',
    [
      ['shop', 'bank'],
      ['bank', 'shop'],
    ],
  ],
  ['the default for a while, and then removed', [['bank', 'shop'], ['shop', 'bank'], ['shop']]],
])('a source that was %s is not another name of the first', async (_, lists) => {
  const deployments = lists.map(([OUTBOX_SOURCE, ...others], at): Deployed => {
    const variables = { OUTBOX_SOURCE, OUTBOX_ADDITIONAL_SOURCES: JSON.stringify(others) }
    return [200 + 100 * at, [lambda('Sweeper', { OUTBOX_RELAY_MAPPING_ID: 'm', ...variables })]]
  })
  const { expectations } = await setUp([FIRST, ...deployments])
  expect(expectations('A', [250, 900])).toEqual(['expected', 'expected'])
  expect(expectations('A', [250, 900], { source: 'bank' })).toEqual(['unwanted', 'unwanted'])
})

describe('the release that subscribes a consumer to a type begins', () => {
  const announcing = (...handledTypes: string[]) =>
    lambda('Sweeper', {
      OUTBOX_RELAY_MAPPING_ID: 'm',
      OUTBOX_SOURCE: 'shop',
      OUTBOX_EVENT_BUS_ARN: 'shop',
      OUTBOX_ANNOUNCED: `${subscriptionMark('Other', '')}.${subscriptionMark('Mail', subscribedText({ handledTypes }))}`,
    })
  const BEFORE: Deployed = [50, [announcing('A')]]

  it.each<[string, Deployed[], number | undefined]>([
    ['with its own deployment', [], undefined],
    [
      "with the deployment of the outbox's stack that announced it",
      [BEFORE, [200, [announcing('A', 'B')]]],
      200,
    ],
    [
      'with the first of several announcements',
      [BEFORE, [200, [announcing('A', 'B', 'C')]], [280, [announcing('A', 'B')]]],
      200,
    ],
    [
      'not with an announcement that was taken back',
      [BEFORE, [200, [announcing('A', 'B')]], [220, [announcing('A')]]],
      undefined,
    ],
    [
      'not with one that was rolled back',
      [BEFORE, [200, [announcing('A', 'B')], 'UPDATE_ROLLBACK_COMPLETE']],
      undefined,
    ],
    ['not with one of what is deployed already', [[200, [announcing('A')]]], undefined],
  ])('%s', async (_, shop, releasedAt) => {
    const { subscription } = await setUp(shop, [FIRST, [300, WITH_B]])
    const find = (type: string, at: number) => findRelease(subscription, { source: 'shop', type }, at)
    expect(find('B', 250)?.releasedAt).toBe(releasedAt)
    expect(find('B', 305)).toMatchObject({ releasedAt: releasedAt ?? 300, before: 299, after: 310 })
    expect([find('B', 199), find('B', 310), find('A', 305), find('C', 305)].filter(Boolean)).toEqual([])
  })

  const AHEAD: Deployed = [200, [announcing('A', 'B')]]

  it.each<[string, Deployed[], Deployed[], number[]]>([
    ['until the stack is deployed', [AHEAD], [], [200]],
    ['after that deployment has failed', [AHEAD], [[300, WITH_B, 'UPDATE_ROLLBACK_COMPLETE']], [200]],
    ['since the first of several announcements', [AHEAD, [280, [announcing('A', 'C')]]], [], [200]],
    [
      'for a consumer that was removed before',
      [AHEAD],
      [
        [120, WITH_B],
        [140, WITH_B.map(deleted)],
        [160, [{ ...handler(['A']), PhysicalResourceId: 'New' }, rule(['A'])]],
      ],
      [200],
    ],
    ['no longer once it is deployed', [AHEAD], [[300, WITH_B]], []],
    ['no longer once it is taken back', [AHEAD, [220, [announcing('A')]]], [], []],
    ["not if the consumer's stack is ahead", [[400, [announcing('A')]]], [[300, WITH_B]], []],
  ])('and is awaited %s', async (_, shop, other, times) => {
    const { timeline } = await setUp([BEFORE, ...shop], [FIRST, ...other])
    // The consumer `Other` is in no stack.
    expect(listAwaitedReleases(timeline).map(({ releasedAt }) => releasedAt)).toEqual([50, ...times])
  })

  const BACK: Deployed = [240, [announcing('A')]]
  const AGAIN: Deployed = [280, [announcing('A', 'B')]]
  const WITH_C = [handler(['A', 'C']), rule(['A', 'C'])]
  const WITHOUT: Deployed = [255, FIRST[1]]

  it.each<[string, string, Deployed[], boolean]>([
    ["that never reached the consumer's stack", 'B', [], true],
    ['that never reached it, with another subscription', 'C', [], true],
    ['that reached it', 'B', [[220, WITH_B], WITHOUT], true],
    ['but not after one that reached it with another subscription', 'C', [[220, WITH_C], WITHOUT], false],
  ])('again after a reverted attempt %s', async (_, tried, other, isAttempt) => {
    const { subscription } = await setUp(
      [BEFORE, [200, [announcing('A', tried)]], BACK, AGAIN],
      [FIRST, ...other, [300, WITH_B]],
    )
    expect(findRelease(subscription, { source: 'shop', type: 'B' }, 295)).toMatchObject({
      releasedAt: 280,
      attempts: isAttempt ? [{ from: 200, to: 250 }] : [],
    })
  })

  const ownRule = (Arn: string) => rule(['A'], {}, { Targets: [{ Arn }] }, 'OwnRule')

  it.each<[string, Deployed[], number | undefined]>([
    ['before a new consumer exists', [], 50],
    ['never for a queue that another reader may have had', [[20, [ownRule(QUEUE)]]], undefined],
    [
      'never for events that another target gives up',
      [
        [20, [ownRule('other')]],
        [150, [deleted(ownRule(''))]],
      ],
      undefined,
    ],
  ])('%s', async (_, other, releasedAt) => {
    const { subscription } = await setUp(
      [BEFORE],
      [...other, FIRST].sort(([a], [b]) => a - b),
    )
    expect(findRelease(subscription, { source: 'shop', type: 'A' }, 70)?.releasedAt).toBe(releasedAt)
  })
})

describe('a handler', () => {
  it('is owed nothing from before it was added', async () => {
    const { expectations } = await setUp([
      [100, [handler(['A']), rule(['A', 'B', 'C'])]],
      [200, [handler(['A', 'B'])]],
    ])
    expect(expectations('B', [199, 200])).toEqual(['earlier', 'expected'])
    expect(expectations('C', [50, 150])).toEqual(['no-handler false', 'no-handler true'])
  })

  it('is not assumed, until the function or its keeper names it', async () => {
    const keeper = lambda('Keeper', {
      OUTBOX_KEEPER_QUEUE_NAME: 'mail',
      OUTBOX_SUBSCRIBED: subscribedText({ handledTypes: ['A'] }),
    })
    const { expectations } = await setUp([
      [100, [handler(), rule(['A'])]],
      [200, [keeper]],
    ])
    expect(expectations('A', [150, 250])).toEqual(['maybe handlersUnknown', 'expected'])
  })
})

describe('the inbox', () => {
  it.each([
    { OUTBOX_CONSUMER_NAME: 'Post' },
    { OUTBOX_INBOX_TABLE_NAME: 'old' },
    { OUTBOX_INBOX_TABLE_NAME: undefined },
  ])('proves nothing until the end of the deployment after %o', async (former) => {
    const { expectations } = await setUp([FIRST, [200, [handler(['A'], former)]], [300, [handler(['A'])]]])
    expect(expectations('A', [150, 309, 310])).toEqual([
      'maybe inboxChanged',
      'maybe inboxChanged',
      'expected',
    ])
  })

  it('proves nothing about a rename that was rolled back', async () => {
    const andBack = [handler(['A'], { OUTBOX_CONSUMER_NAME: 'Post' }), handler(['A'])]
    const { expectations } = await setUp([FIRST, [200, andBack, 'UPDATE_ROLLBACK_COMPLETE']])
    expect(expectations('A', [207, 210])).toEqual(['maybe inboxChanged', 'expected'])
  })

  /** The consumer's function and rule, while it had another queue. */
  const onQueue = (Arn: string, more: object = {}) => [
    handler(['A'], { OUTBOX_PARTIAL_RESPONSES_QUEUE_ARN: Arn, ...more }),
    rule(['A'], {}, { Targets: [{ Arn }] }),
  ]

  it('proves a loss from before its queue was replaced', async () => {
    const { expectations, subscription } = await setUp([[20, onQueue('old')], FIRST])
    expect(expectations('A', [40, 105, 110])).toEqual(['expected', 'expected', 'expected'])
    expect(subscription.formerQueues).toEqual([{ arn: 'old', hadOwnMapping: false }])
  })

  it("knows that a replaced queue was the app's own", async () => {
    const own = { OUTBOX_PARTIAL_RESPONSES_QUEUE_ARN: undefined, OUTBOX_CONSUMER_QUEUE_ARN: 'old' }
    const { subscription } = await setUp([[20, onQueue('old', own)], FIRST])
    expect(subscription.formerQueues).toEqual([{ arn: 'old', hadOwnMapping: true }])
  })

  it.each([
    ['inbox', 'expected'],
    ['another', 'maybe inboxChanged'],
  ])('after a move to another stack, judges the events of the table %s as %s', async (table, before) => {
    const former = onQueue('old', { OUTBOX_INBOX_TABLE_NAME: table })
    const { expectations } = await setUp(
      [
        [20, former],
        [50, former.map(deleted)],
      ],
      [FIRST],
    )
    expect(expectations('A', [40, 80, 110])).toEqual([before, 'earlier', 'expected'])
  })

  it('is not changed by the deployments of a namesake in another stack', async () => {
    const namesake = onQueue('theirs', { OUTBOX_INBOX_TABLE_NAME: 'theirs' })
    const { expectations, subscription } = await setUp(
      [FIRST],
      [
        [20, namesake],
        [200, namesake],
      ],
    )
    expect(expectations('A', [40, 150])).toEqual(['maybe inboxChanged', 'expected'])
    expect(subscription.formerQueues).toEqual([])
  })

  it('remembers only as long as its shortest setting in the range', async () => {
    const keeping = (seconds: number) => [handler(['A'], { OUTBOX_INBOX_TTL_SECONDS: seconds })]
    const { subscription } = await setUp([FIRST, [150, keeping(1)], [200, keeping(2)], [300, keeping(3)]])
    expect(subscription.shortestMemory).toBe(2)
  })
})

it.each([
  [['5'], 5, 'maybe filterUnclear'],
  [['5'], '5', 'maybe filterUnclear'],
  [['5'], 6, 'unwanted'],
  [['true'], true, 'maybe filterUnclear'],
  [[{ 'anything-but': '5' }], 5, 'maybe filterUnclear'],
  [[{ 'anything-but': ['5'] }], 6, 'expected'],
  [[{ numeric: ['>', '4'] }], 5, 'expected'],
  [[{ exists: 'false' }], 5, 'unwanted'],
  [[{ prefix: '5' }], '55', 'expected'],
  [['5', 6], 5, 'unwanted'],
])('allows for numbers that became text: %j with %j is %s', async (entries, n, expected) => {
  const { expectations } = await setUp([[100, [handler(['A']), rule(['A'], { detail: { n: entries } })]]])
  expect(expectations('A', [150], { detail: { n } })).toEqual([expected])
})

it('takes no order and no number that became text for a manual change', async () => {
  const detail = { n: ['5', { 'anything-but': '6' }, { exists: 'false' }] }
  const { subscription } = await setUp([[100, [handler(), rule(['A', 'B'], { detail })]]])
  const live = (n: number) => ({
    detail: { n: [n, { 'anything-but': 6 }, { exists: false }] },
    'detail-type': ['B', 'A'],
    source: ['shop'],
  })
  expect([5, 7].map((n) => isSamePattern(subscription.patterns[0], live(n)))).toEqual([true, false])
})

it.each([handler(), rule([])])(
  'never falls back to an older state of the $LogicalResourceId',
  async (one) => {
    await expect(setUp([FIRST, [200, [{ ...one, ResourceProperties: '{"cut' }]]])).rejects.toThrow(
      'no subscription',
    )
  },
)
