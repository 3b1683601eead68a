import { mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { GetCommand } from '@aws-sdk/lib-dynamodb'
import { Duration, type Stack } from 'aws-cdk-lib'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { CfnSchedule } from 'aws-cdk-lib/aws-scheduler'
import type { ConsumerDefinition, OutboxEvent } from 'serverless-outbox'
import type { ConsumerRetryProps, HoldProps } from 'serverless-outbox/cdk'
import { handlerBundle } from '../../scripts/handler-bundle.js'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { thingHappened } from '../support/events.js'
import { type ConsumerKind, HISTORY_CONSUMERS } from './history-consumers.js'

// Bundled once for all stacks. The folder is removed with the other temporary files of the test run.
const folder = await mkdtemp(join(tmpdir(), 'outbox-history-'))
const { code } = await handlerBundle(
  fileURLToPath(new URL('../..', import.meta.url)),
  fileURLToPath(new URL('history-handler.ts', import.meta.url)),
)
await writeFile(join(folder, 'index.mjs'), code)

/** Adds a function that runs `history-handler.ts` as this kind of consumer. */
export function historyFunction(stack: Stack, id: string, kind: ConsumerKind): LambdaFunction {
  return new LambdaFunction(stack, id, {
    code: Code.fromAsset(folder),
    handler: 'index.handler',
    environment: { KIND: kind },
    runtime: Runtime.NODEJS_26_X,
    // The tests' waits count on the visibility timeout that follows from this.
    timeout: Duration.minutes(1),
  })
}

interface Options {
  readonly customEventBus?: boolean
  readonly retry?: ConsumerRetryProps
  /** For the consumer `Holding`. */
  readonly hold?: HoldProps
}

export const happened = (aggregateId: string, aggregateVersion: number, text = 'x') =>
  thingHappened.create({ aggregateId, aggregateVersion, data: { text } })

/** Deploys an outbox and one consumer of each given kind, each with a separate table. The cloud stops after the test. */
export async function setUpConsumerCloud(
  kinds: readonly ConsumerKind[],
  { customEventBus, retry, hold }: Options = {},
) {
  const { cloud, outbox, documents, queues } = await setUpOutboxCloud(
    () => ({ ...(customEventBus && { customEventBus }), monitoring: false }),
    {},
    {},
    (stack, construct) => {
      // The relay delivers every event here. The sweeper and the alarms would only cost CPU for each minute that passes.
      for (const node of construct.node.findAll()) if (node instanceof CfnSchedule) node.state = 'DISABLED'
      for (const kind of kinds) {
        const keys = { partitionKey: 'pk' }
        const table = new TableV2(stack, `${kind}Table`, {
          partitionKey: { name: keys.partitionKey, type: AttributeType.STRING },
          timeToLiveAttribute: 'expiresAt',
        })
        const handler = historyFunction(stack, `${kind}Function`, kind)
        table.grant(handler, 'dynamodb:UpdateItem')
        construct.addConsumer<ConsumerDefinition>(HISTORY_CONSUMERS[kind], {
          scope: stack,
          handler,
          inbox: { table, keys },
          retry,
          ...(kind === 'Fifo' && { fifo: true }),
          ...(kind === 'Holding' && { hold }),
        })
      }
    },
  )
  return {
    cloud,
    queues,
    publish: (...events: readonly OutboxEvent[]) => outbox.transact((tx) => tx.publish(...events)),
    /** Returns the effects that a consumer has committed for an aggregate, such as `['1 first', '2 next']`. */
    async history(kind: ConsumerKind, aggregateId: string): Promise<string[]> {
      const TableName = cloud.physicalId(`Shop/${kind}Table`)
      const { Item } = await documents.send(
        new GetCommand({ TableName, Key: { pk: `HISTORY#${aggregateId}` }, ConsistentRead: true }),
      )
      return Item?.['history'] ?? []
    },
  }
}

export type ConsumerCloudSetup = Awaited<ReturnType<typeof setUpConsumerCloud>>
