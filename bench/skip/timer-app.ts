// An app of timers, for measuring and testing `clock.skip`.

import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, paginateQuery } from '@aws-sdk/lib-dynamodb'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { AttributeType, Table } from 'aws-cdk-lib/aws-dynamodb'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { Outbox } from 'serverless-outbox'
import {
  type ConsumerRetryProps,
  TransactionalOutbox,
  type TransactionalOutboxProps,
} from 'serverless-outbox/cdk'
import type { LocalCloud } from 'serverless-outbox/local'
import { handlerBundle } from '../../scripts/handler-bundle.js'
import { type Timer, timerDue, timers } from './definitions.js'

export interface TimerAppOptions {
  /** The outboxes' IDs, beginning with `Loans`. @default - `Loans` and `Fees` */
  readonly names?: readonly string[]
  readonly outbox?: TransactionalOutboxProps
  readonly consumer?: { readonly fifo?: boolean; readonly retry?: ConsumerRetryProps }
  readonly addToStack?: (stack: Stack) => void
}

/**
 * Synthesises the stack `Library` into the folder. Its outboxes have the guide's production settings. Each has a
 * consumer that notes when it ran, and sets the next timer in the next outbox.
 */
export async function synthTimerApp(outdir: string, options: TimerAppOptions = {}): Promise<string> {
  const { names = ['Loans', 'Fees'] } = options
  const codeFolder = join(outdir, 'timer')
  const { code } = await handlerBundle(
    fileURLToPath(new URL('../..', import.meta.url)),
    'bench/handlers/timer.ts',
  )
  await mkdir(codeFolder, { recursive: true })
  await writeFile(join(codeFolder, 'index.mjs'), code)

  const app = new App({ outdir, context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Library')
  const topic = new Topic(stack, 'Alarms')
  const table = new Table(stack, 'Results', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    timeToLiveAttribute: 'obExpiresAt',
  })
  const outboxes = names.map(
    (name) =>
      new TransactionalOutbox(stack, name, {
        source: name,
        monitoring: { topic },
        retention: Duration.days(14),
        archive: true,
        keepArchiveFor: Duration.days(365),
        ...options.outbox,
      }),
  )
  for (const [place, outbox] of outboxes.entries()) {
    const handler = new LambdaFunction(stack, `${outbox.node.id}Handler`, {
      runtime: Runtime.NODEJS_26_X,
      handler: 'index.handler',
      code: Code.fromAsset(codeFolder),
      memorySize: 512,
      timeout: Duration.seconds(30),
      environment: { RESULTS_TABLE: table.tableName },
    })
    outbox.addConsumer(timers, { handler, ...options.consumer })
    outboxes[(place + 1) % outboxes.length]?.grantReadWrite(handler)
    table.grant(handler, 'dynamodb:PutItem')
  }
  options.addToStack?.(stack)
  return app.synth().directory
}

/** Sets timers in the outbox `Loans`, by their IDs, in one transaction. */
export async function setTimers(cloud: LocalCloud, byId: Readonly<Record<string, Timer>>): Promise<void> {
  const client = new DynamoDBClient(cloud.clientConfig)
  const tableName = cloud.physicalId('Library/Loans/Table')
  await new Outbox({ tableName, source: 'Loans', client, clock: cloud.clock }).transact((tx) => {
    for (const [aggregateId, data] of Object.entries(byId))
      tx.publish(timerDue.create({ aggregateId, availableAt: new Date(data.dueAt), data }))
  })
  client.destroy()
}

interface TimerRun {
  readonly id: string
  readonly dueAt: number
  readonly ranAt: number
}

/** The timers that have taken effect, in the order in which they were due. */
export async function listTimerRuns(cloud: LocalCloud): Promise<readonly TimerRun[]> {
  const client = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
  const query = {
    TableName: cloud.physicalId('Library/Results'),
    KeyConditionExpression: 'pk = :ran',
    ExpressionAttributeValues: { ':ran': 'RAN' },
  }
  const runs: TimerRun[] = []
  for await (const { Items = [] } of paginateQuery({ client }, query)) runs.push(...(Items as TimerRun[]))
  client.destroy()
  return runs.sort((one, other) => one.dueAt - other.dueAt || one.id.localeCompare(other.id))
}
