import { readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { App, Duration, Stack, Tags } from 'aws-cdk-lib'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { type IRole, ManagedPolicy } from 'aws-cdk-lib/aws-iam'
import { Key } from 'aws-cdk-lib/aws-kms'
import { Code } from 'aws-cdk-lib/aws-lambda'
import type { ConsumerDefinition } from 'serverless-outbox'
import { OutboxConsumer, type TransactionalOutbox } from 'serverless-outbox/cdk'
import { afterAll } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { bundleFunction } from '../../support/cloud/bundle-function.js'
import { shellLines } from '../../support/docs/shell.js'
import { runSample, sampleWith } from '../stack-samples.js'
import { type ConsumerSpec, definitionOf } from './definitions.js'

export const DEPLOY = 'docs/guide/08-deploy.md'

/** What differs from one deployment to the next. */
export interface Version {
  readonly source: string
  /** The types that the writer gives an order's second event, and a reminder. */
  readonly type: string
  readonly reminder: string
  /** Of all event types. */
  readonly schemaVersion: number
  /** The guide's own consumer. */
  readonly shipping: ConsumerSpec
  /** The consumers in the stack `Team`. */
  readonly others: readonly (ConsumerSpec & { readonly fifo?: true })[]
  readonly tag?: string
  /** Whether the on-call role also has the grants for `erase`. */
  readonly mayErase?: true
}

/** The commands below a heading, up to the next one: those in blocks, and those in the text. */
export function commandsIn(page: string, heading: string): string[] {
  const sections = readFileSync(page, 'utf8').split(/^#+ /m)
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? ''
  return [...section.matchAll(/```sh\n([^`]+)```|`(npx [^`]+)`/g)]
    .flatMap(([, block, inline = '']) => shellLines(block ?? inline))
    .filter((line) => line.startsWith('npx '))
}

/** Bundles the functions, and returns the function that synthesises a version of the app. */
export async function setUpVersions(): Promise<(version: Version) => string> {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-procedures-'))
  afterAll(() => rm(folder, { recursive: true }))
  bundleFunction('test/docs/procedures/functions.ts', join(folder, 'code'))
  let count = 0
  return (version) => {
    count += 1
    const app = new App({
      outdir: join(folder, String(count)),
      context: { 'aws:cdk:enable-path-metadata': true },
    })
    addStacks(app, version, join(folder, 'code'))
    return app.synth().directory
  }
}

function addStacks(app: App, version: Version, code: string): void {
  const { source, type, reminder, schemaVersion, shipping, others, tag, mayErase } = version
  const [shop, team] = [new Stack(app, 'Shop'), new Stack(app, 'Team')]
  const shipments = new TableV2(shop, 'Shipments', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    timeToLiveAttribute: 'expiresAt',
  })
  const functionIn = (stack: Stack, id: string, environment: Record<string, string>) =>
    handlerFunction(stack, id, {
      code: Code.fromAsset(code),
      timeout: Duration.seconds(30),
      environment: { ...environment, SCHEMA_VERSION: String(schemaVersion) },
    })
  const handlerOf = (stack: Stack, spec: ConsumerSpec) => {
    const handler = functionIn(stack, `${spec.name}Function`, { SPEC: JSON.stringify(spec) })
    shipments.grant(handler, 'dynamodb:UpdateItem')
    return handler
  }
  // The local cloud gives out only the credentials of functions.
  const onCallRole = handlerFunction(shop, 'OnCall').role as IRole
  const outbox = runGuide(shop, {
    ordersFunction: functionIn(shop, 'Orders', { TYPE: type, REMINDER: reminder }),
    shippingFunction: handlerOf(shop, shipping),
    shipping: definitionOf(shipping),
    shipments,
    outboxProps: {
      source,
      eventBus: new EventBus(shop, 'Bus', { eventBusName: 'shop', kmsKey: new Key(shop, 'Key') }),
      sweeper: { interval: Duration.minutes(5) },
    },
  })
  outbox.grantOnCall(onCallRole)
  for (const { fifo, ...spec } of others) {
    const props = { scope: team, handler: handlerOf(team, spec), inbox: { table: shipments }, fifo }
    outbox.addConsumer<ConsumerDefinition>(definitionOf(spec), props)
  }
  if (mayErase) {
    const consumersIn = ({ node }: Stack) => node.findAll().filter((one) => one instanceof OutboxConsumer)
    for (const one of [outbox, ...consumersIn(shop)]) one.grantErase(onCallRole)
    const policy = new ManagedPolicy(team, 'Erase', { roles: [onCallRole] })
    for (const consumer of consumersIn(team)) consumer.grantErase(policy)
  }
  if (tag !== undefined) Tags.of(outbox.relayMapping).add('commit', tag)
}

/** Runs the guide's stack, with some more props. */
function runGuide(stack: Stack, given: object): TransactionalOutbox {
  const code = sampleWith(DEPLOY, 'new TransactionalOutbox(')
    .replace('archive: true,', '$& ...outboxProps,')
    .replace('handler: shippingFunction,', "$& id: 'Shipping',")
  return runSample(stack, `${code}return outbox`, given)
}
