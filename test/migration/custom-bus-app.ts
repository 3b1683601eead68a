import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { App, CfnOutput, Stack } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer, Outbox } from 'serverless-outbox'
import { TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import type { DeployOptions, LocalCloud, ResourceChange } from 'serverless-outbox/local'
import { onTestFinished } from 'vitest'
import { sentMessages } from '../../local/cloud/core/spy-log.js'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { readRows } from '../support/cloud/rows.js'
import { thingHappened } from '../support/events.js'

const SOURCE = 'shop'

const VERSIONS = {
  classic: {},
  listen: { customEventBus: true, migration: 'listen' },
  publish: { customEventBus: true, migration: 'publish' },
  custom: { customEventBus: true },
  'more-consumers': { customEventBus: true },
} as const satisfies Record<string, TransactionalOutboxProps>

export type Version = keyof typeof VERSIONS

const CONSUMERS = { Standard: {}, Fifo: { fifo: true } } as const
const LATER_CONSUMERS = {
  Earliest: { startFrom: 'earliest' },
  EarliestFifo: { startFrom: 'earliest', fifo: true },
  Latest: {},
} as const

type Consumer = keyof typeof CONSUMERS | keyof typeof LATER_CONSUMERS

/** It has no inbox, because that would hide duplicates. */
const HANDLER =
  'export const handler = async ({ Records }) => Records.forEach(({ body }) => console.log(body))'

/** Synthesises each version of the app once. */
export class Assemblies {
  readonly #folder = mkdtemp(join(tmpdir(), 'outbox-migration-'))
  readonly #synthesised = new Set<Version>()

  async of(version: Version): Promise<string> {
    const outdir = join(await this.#folder, version)
    if (this.#synthesised.has(version)) return outdir
    const code = join(await this.#folder, 'handler')
    await mkdir(code, { recursive: true })
    await writeFile(join(code, 'index.mjs'), HANDLER)
    const app = new App({ outdir, context: { 'aws:cdk:enable-path-metadata': true } })
    const stack = new Stack(app, 'Shop')
    const outbox = new TransactionalOutbox(stack, 'Outbox', {
      verify: false,
      source: SOURCE,
      monitoring: {},
      ...VERSIONS[version],
    })
    new CfnOutput(stack, 'TableName', { value: outbox.table.tableName })
    for (const [name, props] of Object.entries({
      ...CONSUMERS,
      ...(version === 'more-consumers' && LATER_CONSUMERS),
    })) {
      const handler = new LambdaFunction(stack, name, {
        runtime: Runtime.NODEJS_26_X,
        handler: 'index.handler',
        code: Code.fromAsset(code),
      })
      const consumer = defineConsumer(name, { events: [thingHappened], effects: 'repeatable' })
      const { queue } = outbox.addConsumer(consumer, { handler, ...props })
      new CfnOutput(stack, `${name}Queue`, { value: queue.queueUrl })
    }
    app.synth()
    this.#synthesised.add(version)
    return outdir
  }

  async remove(): Promise<void> {
    await rm(await this.#folder, { recursive: true })
  }
}

/** An outbox with consumers, in a local cloud that enforces IAM. It stops with the test. */
export class MigratingApp {
  readonly cloud: LocalCloud
  /** The IDs of the committed events, in commit order. */
  readonly written: string[] = []
  readonly #assemblies: Assemblies
  readonly #outbox: Outbox
  readonly #documents: DynamoDBDocumentClient

  private constructor(cloud: LocalCloud, assemblies: Assemblies) {
    this.cloud = cloud
    this.#assemblies = assemblies
    const client = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
    this.#documents = client
    onTestFinished(async () => {
      await cloud.stop()
      client.destroy()
    })
    this.#outbox = new Outbox({
      tableName: this.#output('TableName'),
      source: SOURCE,
      client,
      clock: cloud.clock,
    })
  }

  static async start(assemblies: Assemblies, version: Version): Promise<MigratingApp> {
    // An orderly stream, so that only a deployment can cause a duplicate or a gap.
    const streams = { shuffle: false, delayedTransactions: 0 }
    return new MigratingApp(
      await startEnforcedCloud({ assembly: await assemblies.of(version), streams }),
      assemblies,
    )
  }

  async write(): Promise<void> {
    const event = thingHappened.create({
      aggregateId: 'a',
      aggregateVersion: this.written.length,
      data: { text: 'a' },
    })
    await this.#outbox.transact((tx) => tx.publish(event))
    this.written.push(event.eventId)
  }

  /** After each change, one event goes as far as it can. A second one is still on its way during the next change. */
  async deployUnderLoad(version: Version, onChange?: DeployOptions['onChange']): Promise<void> {
    await this.cloud.deploy(await this.#assemblies.of(version), {
      onChange: async (change) => {
        if (!canAffectDelivery(change)) return
        await this.write()
        await this.cloud.clock.advance(250)
        await this.write()
        await onChange?.(change)
      },
    })
  }

  /** Every send to the consumer's queue, including those that a FIFO queue drops as repeats. */
  queued(consumer: Consumer): readonly string[] {
    const queueUrl = this.#output(`${consumer}Queue`)
    return this.cloud
      .calls({ service: 'sqs' })
      .filter(({ input }) => input['QueueUrl'] === queueUrl)
      .flatMap((call) => sentMessages(call))
      .flatMap(({ MessageBody }) => eventIdIn(String(MessageBody)))
  }

  handled(consumer: Consumer): readonly string[] {
    return this.cloud.logLines(`Shop/${consumer}`).flatMap(eventIdIn)
  }

  /** Rows that the sweeper or a redrive could still send. */
  async unpublished(): Promise<number> {
    const rows = await readRows({ documents: this.#documents, tableName: this.#output('TableName') })
    return this.written.length - rows.filter(({ obStatus }) => obStatus === 'PUBLISHED').length
  }

  /** The kind of bus that accepted the latest event. */
  get lastBus(): 'classic' | 'custom' | undefined {
    const event = this.cloud
      .events()
      .find(({ detailText }) => eventIdIn(detailText)[0] === this.written.at(-1))
    return event && (event.deduplicationId === undefined ? 'classic' : 'custom')
  }

  #output(name: string): string {
    return String(this.cloud.outputs['Shop']?.[name])
  }
}

/** Skipping the other changes saves time. Nothing uses a new role, queue or function until a later change connects it. */
function canAffectDelivery({ type, action }: ResourceChange): boolean {
  if (/^AWS::(CloudWatch|Logs)::/.test(type)) return false
  return action !== 'created' || type.startsWith('AWS::Events')
}

function eventIdIn(text: string): readonly string[] {
  return /"eventId":"([^"]+)"/.exec(text)?.slice(1) ?? []
}
