import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { AttributeType, BillingMode, StreamViewType, Table } from 'aws-cdk-lib/aws-dynamodb'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { Effect, PolicyStatement } from 'aws-cdk-lib/aws-iam'
import { Construct } from 'constructs'
import { OUTBOX_INDEX, OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll } from 'vitest'
import { bundleFunction } from '../../../../test/support/cloud/bundle-function.js'
import { addFunction } from '../set-up.js'

/** What differs from one deployment to the next. */
export interface Version {
  readonly id?: string
  readonly consumerName?: string
  readonly fifo?: boolean
  readonly retry?: boolean
  readonly hasHold?: boolean
  readonly isDown?: boolean
  readonly source?: string
  /** The source that the other stack's consumer listens to, if it is not the outbox's. */
  readonly teamSource?: string
  readonly isWrapped?: boolean
  /** The outbox uses the app's table instead of one of its own. */
  readonly sharesTable?: boolean
}

/** Bundles the consumer, and returns the function that synthesises a version of the app. */
export async function setUpVersions(): Promise<(version: Version) => string> {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-versions-'))
  afterAll(() => rm(folder, { recursive: true }))
  bundleFunction(join(import.meta.dirname, 'ledger-consumer.ts'), join(folder, 'code'))
  let count = 0
  return (version) => {
    count += 1
    const outdir = join(folder, String(count))
    const app = new App({ outdir, context: { 'aws:cdk:enable-path-metadata': true } })
    addStacks(app, version, join(folder, 'code'))
    return app.synth().directory
  }
}

/** `Shop` has the outbox, the consumer that changes, and four roles. `Team` has the bus and another consumer. */
function addStacks(app: App, version: Version, code: string): void {
  const { id = 'Books', consumerName, fifo, retry, hasHold, isDown, source = 'shop', isWrapped } = version
  const team = new Stack(app, 'Team')
  const eventBus = new EventBus(team, 'Bus')
  const mail = new OutboxConsumer(team, 'Mail', {
    eventBus,
    source: version.teamSource ?? source,
    events: ['Other'],
    handler: addFunction(team, 'Handler'),
  })

  const shop = new Stack(app, 'Shop')
  const table = new Table(shop, 'Work', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    timeToLiveAttribute: 'expiresAt',
    billingMode: BillingMode.PAY_PER_REQUEST,
    stream: StreamViewType.NEW_IMAGE,
  })
  if (version.sharesTable) table.addGlobalSecondaryIndex(OUTBOX_INDEX)
  const outbox = new TransactionalOutbox(isWrapped ? new Construct(shop, 'Messaging') : shop, 'Outbox', {
    source,
    eventBus,
    table: version.sharesTable ? table : undefined,
    monitoring: false,
    sweeper: { interval: Duration.minutes(5) },
  })
  const handler = addFunction(shop, 'Handler', code)
  if (isDown) handler.addEnvironment('DOWN', 'true')
  table.grantReadWriteData(handler)
  const props = { handler, consumerName, allEventsOf: 'Thing', inbox: { table }, retry }
  const unheld = fifo ? ({ ...props, fifo } as const) : props
  const consumer = outbox.addConsumer(id, hasHold ? { ...props, hold: {} } : unheld)

  const role = (name: string) => addFunction(shop, name)
  const [operator, recoverer, earlier, eraser] = [
    role('Operator'),
    role('Recoverer'),
    role('Earlier'),
    role('Eraser'),
  ]
  for (const owner of [outbox, consumer, mail]) {
    for (const one of [operator, recoverer, earlier]) owner.grantOperate(one)
    for (const one of [eraser, earlier]) owner.grantErase(one)
  }
  for (const owner of [outbox, consumer]) owner.grantRecover(recoverer)
  consumer.grantReplay(recoverer)
  // What the grants of 0.3.0 did not allow.
  const actions = ['cloudformation:DescribeStackEvents', 'cloudformation:DescribeStackResources']
  earlier.addToRolePolicy(new PolicyStatement({ effect: Effect.DENY, actions, resources: ['*'] }))
}
