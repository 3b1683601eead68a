import { mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Duration } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { defineConsumer } from '../../lib/index.js'
import { openTelemetry } from '../../lib/opentelemetry/index.js'
import { handlerBundle } from '../../scripts/handler-bundle.js'
import { runCli } from '../support/cli/run-cli.js'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { thingHappened } from '../support/events.js'
import { inSpan, startSdk } from '../support/opentelemetry.js'

afterAll(startSdk().stop)

// The folder is removed with the other temporary files of the test run.
const folder = await mkdtemp(join(tmpdir(), 'outbox-traced-consumer-'))
const { code } = await handlerBundle(
  process.cwd(),
  join(process.cwd(), 'test/opentelemetry/traced-consumer.ts'),
)
await writeFile(join(folder, 'index.mjs'), code)

it.each([
  ['a classic bus', {}],
  ['a v2 bus', { customEventBus: true }],
] as const)('on %s, a retry, a redrive and a replay all link to the request', async (_, bus) => {
  const { cloud, outbox } = await setUpOutboxCloud(
    () => ({ ...bus, sweeper: { interval: Duration.hours(1) }, monitoring: false }),
    { tracing: openTelemetry() },
    {},
    (stack, construct) => {
      const handler = new LambdaFunction(stack, 'ShippingFunction', {
        code: Code.fromAsset(folder),
        handler: 'index.handler',
        runtime: Runtime.NODEJS_26_X,
        timeout: Duration.minutes(1),
      })
      const shipping = defineConsumer('Shipping', { events: [thingHappened], effects: 'repeatable' })
      construct.addConsumer(shipping, { handler, replays: true })
    },
  )
  vi.stubEnv('AWS_ACCESS_KEY_ID', cloud.clientConfig.credentials.accessKeyId)
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', cloud.clientConfig.credentials.secretAccessKey)
  onTestFinished(() => void vi.unstubAllEnvs())
  const run = async (command: string) => {
    const flags = ['--yes', '--stack', 'Shop', '--endpoint-url', cloud.endpoint, '--region', cloud.region]
    const ran = await runCli([...command.split(' '), ...flags])
    expect(ran.code, ran.out + ran.error).toBe(0)
    await cloud.quiet()
  }

  const event = thingHappened.create({ aggregateId: 'a', data: { text: 'x' } })
  const request = await inSpan(() => outbox.transact((tx) => tx.publish(event)))
  await cloud.clock.advance('2m')
  await run('redrive --consumer Shipping --all')
  await run('replay --aggregate Thing/a')

  const spans = cloud
    .logLines('Shop/ShippingFunction')
    .flatMap((line) => /span (\{.*)/.exec(line)?.[1] ?? [])
    .map((text) => JSON.parse(text))
  expect(spans).toMatchObject(
    [
      { 'outbox.attempt': 1, 'error.type': 'TypeError' },
      { 'outbox.attempt': 2, 'error.type': 'Rejected' },
      { 'outbox.outcome': 'handled', 'outbox.replay': false },
      { 'outbox.outcome': 'handled', 'outbox.replay': true },
    ].map((attributes) => ({
      name: `process ${cloud.physicalId('Shop/Outbox/Shipping/Queue').split('/').at(-1)}`,
      attributes: { ...attributes, 'outbox.event.id': event.eventId },
      links: [{ context: request }],
    })),
  )
})
