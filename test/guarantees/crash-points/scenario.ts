import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { GetQueueAttributesCommand } from '@aws-sdk/client-sqs'
import { BatchGetCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import type { Stack } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { AwsError } from 'serverless-outbox/local'
import { expect, onTestFinished } from 'vitest'
import { bundleFunction } from '../../support/cloud/bundle-function.js'
import { type OutboxCloudSetup, RELAY } from '../../support/cloud/outbox-cloud.js'
import { moveNotices } from '../../support/cloud/queues.js'
import type { Row } from '../../support/cloud/rows.js'
import { MINUTE } from '../set-up.js'
import type { EventToWrite } from './writer.js'

/** A prefix that turns a detail into invalid JSON. Like any event data, it must not appear in a log. */
export const BROKEN = 'SECRET: '
/** The scenario must settle within this many steps of five minutes. */
const MAX_STEPS = 24

/**
 * Sends events down every path of the outbox:
 * - three events of one aggregate, in order;
 * - one that EventBridge fails for minutes, and one behind it;
 * - two broken ones and a good one, in one transaction. The relay cannot send the second broken one's notice. Both
 *   are repaired and redriven;
 * - a scheduled one.
 *
 * A run ends when every event is published and the queues are empty.
 */
export class Scenario {
  readonly #setup: OutboxCloudSetup
  #round = 0
  /** The keys of the rows that the current run has committed. */
  #keys: Row[] = []

  constructor(setup: OutboxCloudSetup) {
    this.#setup = setup
    setup.cloud.intercept(async (call, next) => {
      const response = await next()
      if (call.operation === 'TransactWriteItems' && call.caller.kind === 'function')
        this.#acknowledge(call.input)
      return response
    })
    setup.cloud.intercept((call, next) => {
      if (call.operation === 'SendMessage' && String(call.input['MessageBody']).includes('notice-fails')) {
        if (call.caller.name === setup.cloud.logicalId(RELAY))
          throw new AwsError('ServiceUnavailable', 'The queue is down.', 503)
      }
      return next()
    })
  }

  /** Returns the ID of the aggregate that must stay in order. @throws Error if the run does not settle */
  async run(): Promise<{ readonly orderedAggregate: string }> {
    const { cloud } = this.#setup
    this.#round += 1
    this.#keys = []
    const named = (name: string): string => `${name}-${this.#round}`
    const stopFailing = cloud.faults.inject({
      service: 'events',
      operation: 'PutEvents',
      kind: 'partial',
      entries: ({ Detail: detail }) => String(detail).includes('unlucky'),
      code: 'InternalFailure',
      to: '7m',
    })
    for (const aggregateVersion of [1, 2, 3])
      await this.#write([{ aggregateId: named('ordered'), aggregateVersion, text: 'ünïcode 🚚' }])
    await this.#write([
      { aggregateId: named('unlucky'), aggregateVersion: 1, text: 'unlucky' },
      { aggregateId: named('unlucky'), aggregateVersion: 2, text: 'behind it' },
    ])
    await this.#write([
      { aggregateId: named('broken'), text: 'broken', brokenBy: BROKEN },
      { aggregateId: named('broken'), text: 'good' },
      { aggregateId: named('notice-fails'), text: 'broken', brokenBy: BROKEN },
    ])
    await this.#write([{ aggregateId: named('later'), text: 'later', availableIn: 3 * MINUTE }])
    for (let step = 0; ; step += 1) {
      await cloud.clock.advance('5m')
      const rows = await this.#rows()
      if (rows.every(({ obStatus }) => obStatus === 'PUBLISHED') && (await this.#queuesAreEmpty())) break
      if (step === MAX_STEPS) throw new Error(`Not settled: ${rows.map(stateOf).join(', ')}`)
      for (const row of rows) if (row['obStatus'] === 'DEAD') await this.#repair(row)
      await this.#redrive()
    }
    stopFailing()
    for (const row of await this.#rows()) {
      const wasBroken = JSON.parse(String(row['obDetail'])).data.text === 'broken'
      expect('obDeaths' in row, `whether ${row['pk']} became a dead letter`).toBe(wasBroken)
    }
    return { orderedAggregate: named('ordered') }
  }

  /** If the writer is killed, this tries once more with a new request, as a client would. */
  async #write(events: readonly EventToWrite[]): Promise<void> {
    const { cloud } = this.#setup
    const first = await cloud.invoke('Shop/Writer', events)
    if (first.kind === 'success') return
    const again = await cloud.invoke('Shop/Writer', events)
    if (again.kind !== 'success') throw new Error(`The writer failed: ${JSON.stringify(again)}`)
  }

  /** An event counts as committed when the table accepts it, even if the writer dies before the response. */
  #acknowledge(input: Readonly<Record<string, unknown>>): void {
    const actions = input['TransactItems'] as readonly {
      readonly Put?: { readonly Item: Readonly<Record<string, { readonly S?: string }>> }
    }[]
    for (const { Put } of actions) {
      const key = { pk: Put?.Item['pk']?.S, sk: Put?.Item['sk']?.S ?? '' }
      this.#setup.ledger.acknowledge(key.sk)
      this.#keys.push(key)
    }
  }

  async #rows(): Promise<readonly Row[]> {
    const { documents, tableName } = this.#setup
    const { Responses } = await documents.send(
      new BatchGetCommand({ RequestItems: { [tableName]: { Keys: this.#keys, ConsistentRead: true } } }),
    )
    const rows = Responses?.[tableName] ?? []
    expect(rows).toHaveLength(this.#keys.length)
    return rows
  }

  async #repair({ pk, sk, obDetail }: Row): Promise<void> {
    const text = String(obDetail)
    if (!text.startsWith(BROKEN)) return
    await this.#setup.documents.send(
      new UpdateCommand({
        TableName: this.#setup.tableName,
        Key: { pk, sk },
        UpdateExpression: 'SET obDetail = :detail',
        ExpressionAttributeValues: { ':detail': text.slice(BROKEN.length) },
      }),
    )
  }

  async #queuesAreEmpty(): Promise<boolean> {
    const { deadLetterQueueUrl, redriveQueueUrl } = this.#setup
    const counts = await Promise.all([deadLetterQueueUrl, redriveQueueUrl].map((url) => this.#messages(url)))
    return counts.every((count) => count === 0)
  }

  async #messages(QueueUrl: string): Promise<number> {
    const { Attributes = {} } = await this.#setup.queues.send(
      new GetQueueAttributesCommand({
        QueueUrl,
        AttributeNames: ['ApproximateNumberOfMessages', 'ApproximateNumberOfMessagesNotVisible'],
      }),
    )
    return Object.values(Attributes).reduce((sum, value) => sum + Number(value), 0)
  }

  async #redrive(): Promise<void> {
    if ((await this.#messages(this.#setup.deadLetterQueueUrl)) > 0) await moveNotices(this.#setup)
  }
}

function stateOf({ pk, obStatus, obShard }: Row): string {
  return `${pk} ${obStatus} ${obShard}`
}

/** Bundles the service that writes the scenario's events. Returns a function that adds it to the outbox's stack. */
export async function bundleWriter(): Promise<(stack: Stack, outbox: TransactionalOutbox) => void> {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-crash-points-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  bundleFunction(join(import.meta.dirname, 'writer.ts'), folder)
  return (stack, outbox) => {
    const writer = new LambdaFunction(stack, 'Writer', {
      runtime: Runtime.NODEJS_26_X,
      handler: 'index.handler',
      code: Code.fromAsset(folder),
      memorySize: 512,
    })
    outbox.grantWrite(writer)
  }
}
