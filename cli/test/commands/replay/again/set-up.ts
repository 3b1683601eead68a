import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDB } from '@aws-sdk/client-dynamodb'
import { SQS } from '@aws-sdk/client-sqs'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { AttributeType, BillingMode, Table } from 'aws-cdk-lib/aws-dynamodb'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { Outbox } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll, expect, vi } from 'vitest'
import { startEnforcedCloud } from '../../../../../local/test/support/enforced-cloud.js'
import { runCli } from '../../../../../test/support/cli/run-cli.js'
import { bundleFunction } from '../../../../../test/support/cloud/bundle-function.js'
import { useShortPolls } from '../../erase/short-polls.js'
import { addFunction, signIn } from '../../set-up.js'
import { skipWaits } from '../../skip-waits.js'
import { definitionOf, orderEvent } from './definitions.js'

/**
 * `Shop` has the outbox and the role `OnCall`, and `Team` the consumers with `isInTeam`. The role `Team/Replayer` has only
 * the outbox's `grantOperate`, and those consumers' `grantReplay`.
 */
function synth(outdir, code, props, consumers) {
  const app = new App({ outdir, context: { 'aws:cdk:enable-path-metadata': true } })
  const [shop, team] = [new Stack(app, 'Shop'), new Stack(app, 'Team')]
  const { extend, ...own } = typeof props === 'function' ? props(shop) : props
  const sweeper = { interval: Duration.minutes(5) }
  const monitoring = { topic: new Topic(shop, 'Alarms') }
  const outbox = new TransactionalOutbox(shop, 'Outbox', { source: 'shop', sweeper, monitoring, ...own })
  const table = new Table(shop, 'Work', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    timeToLiveAttribute: 'expiresAt',
    billingMode: BillingMode.PAY_PER_REQUEST,
  })
  const replayer = addFunction(team, 'Replayer')
  outbox.grantOperate(replayer)
  for (const { isInTeam, formerName, props: more, ...one } of consumers) {
    const id = formerName ?? one.name
    const handler = addFunction(isInTeam ? team : shop, `${id}Handler`, code, Duration.seconds(30))
    handler.addEnvironment('DECLARED', JSON.stringify(one)).addEnvironment('RUNS', table.tableName)
    table.grant(handler, 'dynamodb:UpdateItem')
    if (one.saves) outbox.grantWrite(handler)
    const inbox = one.effects === 'repeatable' ? undefined : { table }
    const consumer = outbox.addConsumer(definitionOf(one), {
      id,
      handler,
      inbox,
      scope: isInTeam && team,
      ...more,
    })
    if (isInTeam) consumer.grantReplay(replayer)
  }
  outbox.grantOnCall(addFunction(shop, 'OnCall').role)
  extend?.(outbox)
  return app.synth().directory
}

/** Starts one cloud for a file. IAM is enforced, and commands run as the on-call role. */
export async function setUp(props, consumers) {
  useShortPolls()
  const folder = await mkdtemp(join(tmpdir(), 'outbox-again-'))
  bundleFunction(join(import.meta.dirname, 'counting-consumer.ts'), join(folder, 'code'))
  let versions = 0
  const assembly = (some) => synth(join(folder, String(++versions)), join(folder, 'code'), props, some)
  const provider = { statusOf: (_name, _id) => 200, calls: [] }
  const cloud = await startEnforcedCloud({
    assembly: assembly(consumers),
    outsideApis: ({ url }) => {
      const [name, id, wasTried] = new URL(url).pathname.slice(1).split('/')
      const status = provider.statusOf(name, id)
      provider.calls.push({ name, id, wasTried: wasTried === 'true', status })
      return Response.json({}, { status })
    },
  })
  const db = DynamoDBDocument.from(new DynamoDB(cloud.clientConfig))
  const sqs = new SQS(cloud.clientConfig)
  afterAll(async () => {
    await cloud.stop()
    for (const client of [db, sqs]) client.destroy()
    await rm(folder, { recursive: true })
  })
  const now = () => new Date(cloud.clock.now()).toISOString()

  const cli = async (line, role = 'Shop/OnCall', stack = 'Shop') => {
    await signIn(cloud, role)
    skipWaits(() => cloud.clock.now())
    const place = ['--stack', stack, '--endpoint-url', cloud.endpoint, '--region', cloud.region]
    return runCli([...line.split(' '), ...place])
  }
  /** Commits an event for each order, and lets them arrive. Returns their IDs. */
  const publish = async (
    ids,
    { type = 'Placed', table = 'Shop/Outbox/Table', keys, source = 'shop', ...more } = {},
  ) => {
    const tableName = cloud.physicalId(table)
    const outbox = new Outbox({ tableName, source, client: db, clock: cloud.clock, keys })
    vi.setSystemTime(cloud.clock.now())
    const events = ids.map((aggregateId) => orderEvent(type).create({ aggregateId, data: {}, ...more }))
    vi.useRealTimers()
    await outbox.transact((tx) => tx.publish(...events))
    await cloud.clock.advance('2s')
    return events.map(({ eventId }) => eventId)
  }
  return {
    cloud,
    db,
    provider,
    assembly,
    now,
    cli,
    publish,
    /** Returns the flags for the time in which `work` ran. */
    async during(work) {
      await cloud.clock.advance('1s')
      const since = now()
      await work()
      await cloud.clock.advance('1s')
      return `--since ${since} --until ${now()}`
    },
    /** Runs a replay, and lets its events arrive. */
    async replay(flags, role?, stack?) {
      const { code, out, error } = await cli(`replay ${flags} --yes --json`, role, stack)
      await cloud.clock.advance('5s')
      return { code, error, ...(out && JSON.parse(out)) }
    },
    async json(line) {
      const { out, error } = await cli(`${line} --json`)
      expect(out, error).not.toBe('')
      return JSON.parse(out)
    },
    /** For each order, how many of the consumer's calls have succeeded. */
    calls: (name, ...ids) =>
      ids.map(
        (id) =>
          provider.calls.filter((one) => one.name === name && one.id === id && one.status === 200).length,
      ),
    /** For each order, how many of the consumer's transactions have committed. */
    commits: (name, ...ids) =>
      Promise.all(
        ids.map(async (id) => {
          const Key = { pk: `${name}#${id}`, sk: 'RUNS' }
          return (await db.get({ TableName: cloud.physicalId('Shop/Work'), Key })).Item?.['runs'] ?? 0
        }),
      ),
    purge: (name) => sqs.purgeQueue({ QueueUrl: cloud.physicalId(`Shop/Outbox/${name}/Queue`) }),
  }
}
