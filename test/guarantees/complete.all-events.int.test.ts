import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { defineConsumer, defineEvent } from 'serverless-outbox'
import { expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { HEARTBEAT } from '../../lib/telemetry/names.js'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { thingHappened } from '../support/events.js'

const HANDLER = `export const handler = async ({ Records }) =>
    Records.forEach(({ body }) => console.log('received <' + JSON.parse(body)['detail-type'] + '>'))`

const invoiceSent = defineEvent('InvoiceSent', {
  version: 1,
  aggregateType: 'Invoice',
  schema: z.object({}),
  shape: 'flat',
})

it.each([
  ['classic', {}],
  ['custom', { customEventBus: true }],
])(
  'a consumer with allEvents on a %s bus gets events of any shape but no heartbeat, even if they share a source',
  async (_, bus) => {
    const code = await mkdtemp(join(tmpdir(), 'outbox-all-events-'))
    onTestFinished(() => rm(code, { recursive: true }))
    await writeFile(join(code, 'index.mjs'), HANDLER)
    const { source } = HEARTBEAT
    const { cloud, outbox } = await setUpOutboxCloud(
      () => ({ ...bus, source }),
      { source },
      {},
      (stack, construct) => {
        construct.addConsumer(defineConsumer('Audit', { allEvents: true, effects: 'repeatable' }), {
          handler: new LambdaFunction(stack, 'Handler', {
            runtime: Runtime.NODEJS_26_X,
            handler: 'index.handler',
            code: Code.fromAsset(code),
          }),
        })
      },
    )
    await outbox.transact((tx) =>
      tx.publish(
        thingHappened.create({ aggregateId: 't-1', data: { text: 'a' } }),
        invoiceSent.create({ aggregateId: 'i-1', data: {} }),
      ),
    )
    await cloud.clock.advance('2m')
    const received = cloud.logLines('Shop/Handler').flatMap((line) => /received <(.*)>/.exec(line)?.[1] ?? [])
    expect(received.toSorted()).toEqual(['InvoiceSent', thingHappened.type])
  },
)
