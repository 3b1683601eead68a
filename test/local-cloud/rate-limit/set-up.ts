import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { Rule } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import type { IRole } from 'aws-cdk-lib/aws-iam'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { Outbox } from 'serverless-outbox'
import {
  RateLimit,
  type RateLimitProps,
  TransactionalOutbox,
  type TransactionalOutboxProps,
} from 'serverless-outbox/cdk'
import { afterAll, beforeEach, expect } from 'vitest'
import { awsClients } from '../../../cli/commands/shared/aws/clients.js'
import { queueDepth } from '../../../cli/commands/shared/aws/queues.js'
import { addFunction } from '../../../cli/test/commands/set-up.js'
import { documentClient } from '../../../lib/aws/clients.js'
import { startEnforcedCloud } from '../../../local/test/support/enforced-cloud.js'
import { bundleFunction } from '../../support/cloud/bundle-function.js'
import { definitionOf, mailEvent } from './definitions.js'

/** So slow that a test sees each turn between two moves of the clock. */
export const TWO_A_MINUTE: RateLimitProps = { events: 2, per: Duration.minutes(1) }
/** Selects the calls to the limit's table, for a fault. */
export const LIMIT_TABLE = { service: 'dynamodb', resource: 'Shop/Provider/Table' } as const

interface Mailer {
  readonly effects?: 'repeatable'
  readonly fifo?: boolean
  readonly compact?: boolean
  readonly giveUpAfter?: Duration
  readonly hasOwnQueue?: boolean
  readonly isInTeam?: boolean
}

interface Shop {
  /** @default - the consumers have no `rateLimit` */
  readonly limit?: RateLimitProps
  readonly consumers: Readonly<Record<string, Mailer>>
  /** Of the consumers' functions. @default 15 minutes */
  readonly timeout?: Duration
  readonly outbox?: TransactionalOutboxProps
}

function synth(
  outdir: string,
  code: string,
  { limit, consumers, timeout = Duration.minutes(15), outbox: props }: Shop,
): string {
  const app = new App({ outdir, context: { 'aws:cdk:enable-path-metadata': true } })
  const shop = new Stack(app, 'Shop')
  const sweeper = { interval: Duration.hours(1) }
  const outbox = new TransactionalOutbox(shop, 'Outbox', {
    verify: false,
    source: 'shop',
    monitoring: false,
    sweeper,
    ...props,
  })
  const rateLimit = limit && new RateLimit(shop, 'Provider', limit)
  for (const [name, { effects, fifo, compact, giveUpAfter, hasOwnQueue, isInTeam }] of Object.entries(
    consumers,
  )) {
    const stack = isInTeam ? new Stack(app, 'Team') : shop
    const handler = addFunction(stack, `${name}Function`, code, timeout)
    handler.addEnvironment('NAME', name).addEnvironment('EFFECTS', effects ?? 'outside')
    outbox.addConsumer(definitionOf(name, effects), {
      handler,
      rateLimit,
      fifo,
      compact,
      retry: giveUpAfter && { giveUpAfter },
      ...(hasOwnQueue && addOwnQueue(stack, outbox, name)),
    })
  }
  outbox.grantOnCall(addFunction(shop, 'OnCall').role as IRole)
  return app.synth().directory
}

function addOwnQueue(
  stack: Stack,
  { eventBus }: TransactionalOutbox,
  type: string,
): { queue: Queue; rule: Rule } {
  const retentionPeriod = Duration.days(14)
  const queue = new Queue(stack, 'OwnQueue', {
    visibilityTimeout: Duration.minutes(90),
    retentionPeriod,
    deadLetterQueue: { queue: new Queue(stack, 'OwnDeadLetters', { retentionPeriod }), maxReceiveCount: 100 },
  })
  const eventPattern = { source: ['shop'], detailType: [type] }
  return {
    queue,
    rule: new Rule(stack, 'OwnRule', {
      eventBus,
      eventPattern,
      targets: [new SqsQueue(queue, { deadLetterQueue: new Queue(stack, 'Undelivered') })],
    }),
  }
}

/** The mail provider, with what it has seen during one test. */
class Provider {
  isDown = false
  isOverQuota = false
  /** The time of each call, including those that failed. */
  readonly calls: number[] = []
  readonly sent: string[] = []
  /** What the consumers' `onError` got. */
  readonly errors: string[] = []

  reset(): void {
    this.isDown = false
    this.isOverQuota = false
    for (const list of [this.calls, this.sent, this.errors]) list.length = 0
  }

  async respond(request: Request, now: () => number): Promise<Response> {
    const body = await request.text()
    if (request.url.endsWith('/errors')) this.errors.push(body)
    else {
      this.calls.push(now())
      if (this.isDown) return new Response(null, { status: 503 })
      if (this.isOverQuota) return new Response(null, { status: 429 })
      this.sent.push(body)
    }
    return new Response(null, { status: 204 })
  }
}

/** Expects at least `interval` milliseconds between any two calls. */
export function expectPaced(calls: readonly number[], interval: number): void {
  const gaps = calls.slice(1).map((at, index) => at - (calls[index] ?? 0))
  expect(gaps.filter((gap) => gap < interval)).toEqual([])
}

/** Starts one cloud for a file, with IAM enforced. */
export async function setUp(shop: Shop) {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-rate-limit-'))
  bundleFunction(join(import.meta.dirname, 'mailer.ts'), join(folder, 'code'))
  let versions = 0
  const assembly = (changes: Partial<Shop> = {}): string =>
    synth(join(folder, String(++versions)), join(folder, 'code'), { ...shop, ...changes })
  const provider = new Provider()
  const cloud = await startEnforcedCloud({
    assembly: assembly(),
    outsideApis: (request): Promise<Response> => provider.respond(request, cloud.clock.now),
  })
  const clients = awsClients({ ...cloud.clientConfig, endpointUrl: cloud.endpoint })
  afterAll(async () => {
    await cloud.stop()
    clients.close()
    await rm(folder, { recursive: true })
  })
  beforeEach(() => provider.reset())
  const tableName = cloud.physicalId('Shop/Outbox/Table')
  const outbox = new Outbox({
    tableName,
    source: 'shop',
    client: documentClient(clients.dynamodb),
    clock: cloud.clock,
  })
  let published = 0
  return {
    cloud,
    clients,
    provider,
    assembly,
    /** Commits mails for a consumer, and returns their IDs. @param aggregateId @default - each mail's ID */
    publish: async (name: string, count: number, aggregateId?: string): Promise<string[]> => {
      const ids = Array.from({ length: count }, () => `${name}-${++published}`)
      const events = ids.map((id) => mailEvent(name).create({ aggregateId: aggregateId ?? id, data: { id } }))
      await outbox.transact((tx) => {
        for (const event of events) tx.publish(event)
      })
      return ids
    },
    /** Moves the clock in steps of seconds until the provider has sent that many mails. It fails after 200 steps. */
    untilSent: async (count: number, step = 10): Promise<void> => {
      for (let steps = 0; provider.sent.length < count && steps < 200; steps += 1)
        await cloud.clock.advance(step * 1_000)
      expect(provider.sent.length).toBeGreaterThanOrEqual(count)
    },
    /** The messages in a consumer's queue and in its dead-letter queue. */
    countLeft: async (name: string): Promise<(number | null)[]> => {
      await cloud.quiet()
      const urls = ['Queue', 'DeadLetterQueue'].map((id) => cloud.physicalId(`Shop/Outbox/${name}/${id}`))
      return Promise.all(urls.map((url) => queueDepth(clients, Promise.resolve(url))))
    },
  }
}
