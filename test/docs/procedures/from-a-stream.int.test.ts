// Follows the page on moving from a stream function. Two writers change three orders, and each change must become one event.

import { readFileSync } from 'node:fs'
import { CloudWatch } from '@aws-sdk/client-cloudwatch'
import { StartingPosition } from 'aws-cdk-lib/aws-lambda'
import type { ResourceChange } from 'serverless-outbox/local'
import { describe, expect, it } from 'vitest'
import { READER, type Release, type StreamShop, setUpStreamShop } from './set-up-stream-shop.js'

const EXACT = { lost: 0, doubled: 0 }
const OLD: Release = {
  reader: 'putEvents',
  writers: ['oldWriter', 'oldWriter'],
  hasOutbox: false,
  mayWritersPublish: false,
  mayPutEvents: true,
  retryAttempts: 3,
}
const PREPARED: Release = { ...OLD, hasOutbox: true, retryAttempts: undefined }

async function sellDuringOutageOfBus({ cloud, sell }: StreamShop): Promise<void> {
  const end = cloud.faults.outage('events')
  await sell()
  await cloud.clock.skip('5m')
  end()
  await cloud.clock.skip('20m')
}

/** The function dies after its first commit, so Lambda repeats a record that has been published. */
async function sellWithRepeatedBatch({ cloud, sell }: StreamShop, publisher = READER): Promise<void> {
  const crashes = () => cloud.faults.applied().filter(({ kind }) => kind === 'crash')
  const before = crashes().length
  cloud.faults.crash(publisher, { call: 2, when: 'after' })
  // One change for each batch, because in a batch with two orders the second call can be the other order's read.
  for (let sold = 0; sold < 4; sold++) {
    await sell(1)
    await cloud.clock.advance('15s')
  }
  expect(crashes().slice(before)).toMatchObject([{ operation: 'TransactWriteItems' }])
}

async function sellWhileThrottled({ cloud, sell }: StreamShop): Promise<void> {
  const end = cloud.faults.inject({
    service: 'dynamodb',
    caller: READER,
    operation: 'GetItem',
    kind: 'throttle',
  })
  await sell()
  await cloud.clock.skip('5m')
  end()
  await cloud.clock.skip('5m')
}

/** The writers are stopped, and the reader has no backlog. */
async function deployWithoutTraffic(shop: StreamShop, changes: Partial<Release>): Promise<void> {
  await shop.cloud.clock.advance('1m')
  await shop.deploy(changes)
  await shop.cloud.clock.advance('1m')
  await shop.sell()
  await shop.cloud.clock.advance('1m')
}

type Step = Record<'take' | 'rollBack', (shop: StreamShop) => Promise<void>>

const STEPS: Record<string, Step> = {
  Prepare: {
    async take(shop) {
      await deployWithoutTraffic(shop, PREPARED)
      await sellDuringOutageOfBus(shop)
    },
    rollBack: (shop) => deployWithoutTraffic(shop, { ...OLD, start: StartingPosition.LATEST }),
  },
  'Publish through the outbox': {
    async take(shop) {
      await shop.deployWhileLagging({ reader: 'recipe' })
      await sellWithRepeatedBatch(shop)
      await sellWhileThrottled(shop)
      await sellDuringOutageOfBus(shop)
    },
    rollBack: (shop) => shop.deployWhileLagging({ reader: 'putEvents' }),
  },
  'Convert writers, if you want to': {
    async take(shop) {
      await shop.deployWhileLagging({ reader: 'skipping', mayWritersPublish: true })
      await shop.deployWhileLagging({ writers: ['convertedWriter', 'oldWriter'] })
      await sellWithRepeatedBatch(shop)
      await shop.deployWhileLagging({ writers: ['convertedWriter', 'convertedWriter'] })
    },
    async rollBack(shop) {
      expect(await shop.deployUnderTraffic({ writers: OLD.writers })).toEqual([])
      await shop.deployWhileLagging({ reader: 'recipe', mayWritersPublish: false })
    },
  },
  'Remove the function': {
    async take(shop) {
      await shop.cloud.clock.skip('1d')
      await Promise.all([shop.deploy({ reader: undefined }), shop.sell()])
      await shop.cloud.clock.advance('1m')
    },
    // The worst case: the new reader gets the whole stream again.
    rollBack: (shop) =>
      deployWithoutTraffic(shop, { reader: 'skipping', start: StartingPosition.TRIM_HORIZON }),
  },
}

describe("the page's steps", () => {
  it('lose and double no event, and neither do their rollbacks', async () => {
    const page = readFileSync('examples/recipes/stream-function/README.md', 'utf8')
    const headings = [...page.matchAll(/^## \d\. (.+)$/gm)].map(([, heading = '']) => heading)
    expect(headings).toEqual(Object.keys(STEPS))
    const shop = await setUpStreamShop(OLD)
    await shop.sell()
    for (const [heading, { take }] of Object.entries(STEPS)) {
      await take(shop)
      expect(shop.count(), heading).toEqual(EXACT)
    }
    for (const [heading, { rollBack }] of Object.entries(STEPS).reverse()) {
      await rollBack(shop)
      expect(shop.count(), `the rollback of: ${heading}`).toEqual(EXACT)
    }
  })

  it("lose and double no event when a Pipe's target changes to the function, and back", async () => {
    const shop = await setUpStreamShop(OLD)
    await shop.sell()
    await deployWithoutTraffic(shop, { ...PREPARED, hasTarget: true })
    await deployWithoutTraffic(shop, { reader: 'pipe' })
    await sellWithRepeatedBatch(shop, 'Shop/Target')
    await sellDuringOutageOfBus(shop)
    await deployWithoutTraffic(shop, { reader: 'putEvents' })
    expect(shop.count()).toEqual(EXACT)
  })

  it('lose and double no event when writers give up a hand-made outbox item, one at a time', async () => {
    const [before, after] = ['writerWithOwnItem', 'writerWithoutOwnItem'] as const
    const shop = await setUpStreamShop({ ...PREPARED, mayWritersPublish: true, writers: [before, before] })
    await shop.deployWhileLagging({ writers: [after, before] })
    await shop.deployWhileLagging({ writers: [before, after] })
    await shop.deployWhileLagging({ writers: [after, after] })
    await deployWithoutTraffic(shop, { reader: undefined })
    expect(shop.count()).toEqual(EXACT)
  })

  it('need no `grantPutEventsTo` once the function publishes through the outbox', async () => {
    const shop = await setUpStreamShop({ ...PREPARED, reader: 'recipe', mayPutEvents: false })
    await shop.sell()
    await shop.cloud.clock.advance('1m')
    expect(shop.count()).toEqual(EXACT)
  })

  it('get past an event that is too large, after the alarm has fired and the log has named its item', async () => {
    const shop = await setUpStreamShop({ ...PREPARED, reader: 'recipe' })
    const { cloud } = shop
    await shop.write(0, { orderId: 'large', status: 'x'.repeat(395_000) })
    await cloud.clock.advance('1s')
    await shop.sell()
    await cloud.clock.skip('16m')
    expect(shop.count().lost, 'changes that wait behind it').toBe(4)
    const cloudWatch = new CloudWatch(cloud.clientConfig)
    const { MetricAlarms } = await cloudWatch.describeAlarms({ StateValue: 'ALARM' })
    cloudWatch.destroy()
    expect(MetricAlarms).toMatchObject([
      { AlarmDescription: expect.stringContaining('docs/operations.md#a-stream-function-is-stuck') },
    ])
    const [line = '{}'] =
      /\{"message":"A stream record could not be published".*\}/.exec(cloud.logLines(READER).join('\n')) ?? []
    const { eventID: skipped, keys } = JSON.parse(line)
    expect(keys).toEqual({ pk: { S: 'large' } })

    await shop.deploy({ reader: 'corrected', skipped })
    await cloud.clock.skip('5m')
    expect(shop.count()).toEqual(EXACT)
  })
})

describe('the mistakes that the page warns of', () => {
  it('a writer that is converted first doubles its events', async () => {
    const shop = await setUpStreamShop({ ...PREPARED, mayWritersPublish: true })
    await deployWithoutTraffic(shop, { writers: ['convertedWriter', 'oldWriter'] })
    expect(shop.count()).toEqual({ lost: 0, doubled: 2 })
  })

  it("removing `grantWrite` in a writer's rollback fails its requests", async () => {
    const writers = ['convertedWriter', 'oldWriter'] as const
    const shop = await setUpStreamShop({ ...PREPARED, reader: 'skipping', mayWritersPublish: true, writers })
    const errors = await shop.deployUnderTraffic({ writers: OLD.writers, mayWritersPublish: false })
    expect(errors).toContainEqual(expect.stringContaining('not authorized'))
  })

  it('removing `grantPutEventsTo` together with old code that only logs its errors loses events', async () => {
    const shop = await setUpStreamShop({ ...PREPARED, reader: 'putEventsOrLog' })
    const onChange = async ({ type }: ResourceChange) => {
      if (type !== 'AWS::IAM::Policy') return
      await shop.sell()
      await shop.cloud.clock.advance('5s')
    }
    await shop.deploy({ reader: 'recipe', mayPutEvents: false }, { onChange })
    await shop.sell()
    await shop.cloud.clock.advance('1m')
    expect(shop.count()).toEqual({ lost: 4, doubled: 0 })
  })

  it('`retryAttempts` loses the events of five minutes of throttling', async () => {
    const shop = await setUpStreamShop({ ...PREPARED, reader: 'recipe', retryAttempts: 3 })
    await sellWhileThrottled(shop)
    expect(shop.count()).toEqual({ lost: 4, doubled: 0 })
  })
})
