import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { AttributeType, StreamViewType, Table } from 'aws-cdk-lib/aws-dynamodb'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { StartingPosition } from 'aws-cdk-lib/aws-lambda'
import { DynamoEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import type { DeployOptions } from 'serverless-outbox/local'
import { expect, onTestFinished } from 'vitest'
import { addFunction } from '../../../cli/test/commands/set-up.js'
import { addIteratorAgeAlarm } from '../../../examples/recipes/stream-function/add-alarm.js'
import { startEnforcedCloud } from '../../../local/test/support/enforced-cloud.js'
import { bundleFunction } from '../../support/cloud/bundle-function.js'
import type { Change, Code } from './stream-shop.js'

export const READER = 'Shop/Reader'

/** One deployment of the shop. */
export interface Release {
  /** The function on the stream. */
  readonly reader: Code | undefined
  readonly writers: readonly [Code, Code]
  readonly hasOutbox: boolean
  /** Whether the writers have `grantWrite`. */
  readonly mayWritersPublish: boolean
  /** Whether the reader has `grantPutEventsTo`. */
  readonly mayPutEvents: boolean
  readonly retryAttempts?: number | undefined
  readonly start?: StartingPosition
  /** The function that a Pipe can have as its target. */
  readonly hasTarget?: boolean
  /** The `eventID` that the reader `corrected` skips. */
  readonly skipped?: string
}

function synth(folder: string, release: Release): string {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Shop')
  const eventBus = new EventBus(stack, 'Bus')
  const table = new Table(stack, 'Table', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    stream: StreamViewType.NEW_AND_OLD_IMAGES,
  })
  const outbox = release.hasOutbox
    ? new TransactionalOutbox(stack, 'Outbox', { verify: false, source: 'shop', eventBus, monitoring: false })
    : undefined
  const add = (id: string, code: Code, mayPublish = true) => {
    const fn = addFunction(stack, id, folder, Duration.minutes(1))
    fn.addEnvironment('CODE', code).addEnvironment('TABLE', table.tableName)
    fn.addEnvironment('PUBLISHER_ID', fn.node.addr)
    if (mayPublish) outbox?.grantWrite(fn)
    return fn
  }
  for (const [index, code] of release.writers.entries())
    table.grantWriteData(add(`Writer${index}`, code, release.mayWritersPublish))
  if (release.reader !== undefined) {
    const { retryAttempts, start = StartingPosition.LATEST, skipped = '' } = release
    const reader = add('Reader', release.reader)
    reader.addEnvironment('BUS', eventBus.eventBusName).addEnvironment('SKIPPED', skipped)
    reader.addEventSource(new DynamoEventSource(table, { startingPosition: start, retryAttempts }))
    if (release.mayPutEvents) eventBus.grantPutEventsTo(reader)
    if (outbox !== undefined) addIteratorAgeAlarm(reader, new Topic(stack, 'Alarms'))
    if (release.hasTarget) {
      const target = add('Target', 'recipe')
      target.grantInvoke(reader.addEnvironment('TARGET', target.functionName))
    }
  }
  return app.synth().directory
}

/** Starts a shop with IAM enforced, until the test ends. Each of its writes has a status of its own. */
export async function setUpStreamShop(first: Release) {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-stream-shop-'))
  bundleFunction('test/docs/procedures/stream-shop.ts', folder)
  const cloud = await startEnforcedCloud({ assembly: synth(folder, first), streams: { shards: 1 } })
  onTestFinished(() => cloud.stop().finally(() => rm(folder, { recursive: true })))
  const written: string[] = []
  let release = first

  async function write(writer: number, change: Change): Promise<void> {
    expect(await cloud.invoke(`Shop/Writer${writer}`, change)).toMatchObject({ kind: 'success' })
  }

  /** The writers take turns on three orders. */
  async function sell(count = 4): Promise<void> {
    for (let sold = 0; sold < count; sold++) {
      const number = written.push(`change-${written.length}`) - 1
      await write(number % 2, { orderId: `order-${number % 3}`, status: `change-${number}` })
    }
  }

  async function deploy(changes: Partial<Release>, options?: DeployOptions): Promise<void> {
    release = { ...release, ...changes }
    await cloud.deploy(synth(folder, release), options)
  }

  return {
    cloud,
    write,
    sell,
    deploy,
    /** Each writer gets a request after each resource has changed. Returns the errors of the requests that failed. */
    async deployUnderTraffic(changes: Partial<Release>): Promise<string[]> {
      const errors: string[] = []
      async function onChange(): Promise<void> {
        for (const writer of [0, 1]) {
          const status = `change-${written.length}`
          const result = await cloud.invoke(`Shop/Writer${writer}`, { orderId: 'order-0', status })
          if (result.kind === 'success') written.push(status)
          else errors.push(JSON.stringify(result))
        }
      }
      const before = written.length
      await deploy(changes, { onChange })
      expect(written.length, 'writes during the deployment').toBeGreaterThan(before)
      await cloud.clock.advance('1m')
      return errors
    },
    /** Writes go on during the deployment, and the reader gets them only afterwards. */
    async deployWhileLagging(changes: Partial<Release>): Promise<void> {
      const lag = { service: 'dynamodb', operation: 'GetRecords', resource: 'Shop/Table' } as const
      const endLag = cloud.faults.inject({ ...lag, kind: 'throttle' })
      await sell()
      await Promise.all([deploy(changes), sell()])
      await sell()
      expect(this.count().lost, 'changes that the reader has not got yet').toBeGreaterThan(0)
      endLag()
      await cloud.clock.advance('1m')
    },
    /** Copies with one event ID count once, because a consumer can tell them apart. */
    count(): { lost: number; doubled: number } {
      const ids = new Map(written.map((status) => [status, new Set<unknown>()]))
      for (const { envelope, detailText } of cloud.events()) {
        const { status, _outbox } = JSON.parse(detailText)
        ids.get(status)?.add(_outbox?.metadata.eventId ?? envelope['id'])
      }
      const sizes = [...ids.values()].map(({ size }) => size)
      return {
        lost: sizes.filter((size) => size === 0).length,
        doubled: sizes.filter((size) => size > 1).length,
      }
    },
  }
}

export type StreamShop = Awaited<ReturnType<typeof setUpStreamShop>>
