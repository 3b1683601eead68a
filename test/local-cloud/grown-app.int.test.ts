import { DescribeTableCommand, DynamoDBClient, PutItemCommand } from '@aws-sdk/client-dynamodb'
import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { Runtime } from 'aws-cdk-lib/aws-lambda'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { startConsole } from '../../cli/console/start-console.js'
import { Outbox } from '../../lib/index.js'
import type { LocalCloud } from '../../local/cloud/index.js'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { startBrowser } from '../support/browser.js'
import { thingHappened } from '../support/events.js'
import { synthGrownApp } from './grown-app.js'

const LOCATION = 'eu-west-1:111122223333'
const lines: string[] = []
let assembly: string
let cloud: LocalCloud
let dynamodb: DynamoDBClient

beforeAll(async () => {
  // The app deliberately uses the deprecated `logRetention`, as older apps do.
  vi.stubEnv('JSII_DEPRECATED', 'quiet')
  assembly = synthGrownApp()
  const standIns = { 'ssm:/shop/currency': 'EUR', 'table:products': 'id:N byName=name' }
  cloud = await startEnforcedCloud({ assembly, standIns, log: (line) => lines.push(line) })
  dynamodb = new DynamoDBClient(cloud.clientConfig)
})

afterAll(async () => {
  dynamodb?.destroy()
  await cloud?.stop()
})

async function publish(): Promise<string> {
  const event = thingHappened.create({ aggregateId: 'a', data: { text: 'Hello' } })
  await new Outbox({ tableName: 'orders', source: 'shop', client: dynamodb }).transact((tx) =>
    tx.publish(event),
  )
  await cloud.clock.advance('1m')
  return event.eventId
}

const logOf = (path: string): string => cloud.logLines(`Dev/Shop/${path}`).join('\n')

describe('an app with many resources that the local cloud cannot run', () => {
  it('starts, and lists the skipped resources in short lines', () => {
    expect(cloud.warnings().filter((line) => line.startsWith('Skipped'))).toEqual([
      'Skipped Dev/Shared/Users: the local cloud does not run Cognito.',
      expect.stringMatching(/^Skipped Dev\/Shop\/Report: .*python3.13/),
      expect.stringMatching(/^Skipped Dev\/Shop\/Image: .*image/),
      'Skipped Dev/Shop/Machine: the local cloud does not run StepFunctions.',
      expect.stringMatching(/^Skipped Dev\/Shop\/LookUp: its function reported a failure/),
      'Skipped Dev/Shop/Key: the local cloud does not run SecretsManager.',
      'Skipped Dev/Shop/Clicks: the local cloud does not run Kinesis.',
      expect.stringMatching(/^Skipped Dev\/Shop\/Api\/KinesisEventSource/),
      expect.stringMatching(/: it reads the imported table 'stock'.$/),
      'Skipped Dev/Shop/Web/Site: the local cloud does not run CloudFront.',
      'Skipped Dev/Shop/Web/Upload/CustomResource: its function does not run here.',
      "Skipped the imported table 'stock': its keys are unknown. Set the stand-in 'table:stock' to them, such as 'pk,sk'.",
    ])
    expect(lines.filter((line) => line.includes('LogRetention'))).toEqual([])
  })

  it('gives its functions stand-in values', async () => {
    expect(await cloud.invoke('Dev/Shop/Api', {})).toMatchObject({
      payload: {
        POOL: `arn:aws:cognito-idp:${LOCATION}:userpool/stand-in-dev-shared-users`,
        SECRET_ARN: `arn:aws:secretsmanager:${LOCATION}:secret:stand-in-dev-shop-key`,
        PASSWORD: 'stand-in-database-password',
        MACHINE: `arn:aws:states:${LOCATION}:stateMachine:stand-in-dev-shop-machine`,
        CURRENCY: 'EUR',
        COUNTRY: 'stand-in-shop-country',
        LOOKED_UP: 'stand-in-dev-shop-lookup-parameter-value',
        BILLING: 'https://stand-in-billingurl.invalid',
        MODE: 'test',
        JOBS: cloud.physicalId('jobs'),
      },
    })
    expect(cloud.outputs['Dev-Shop']?.['Site']).toMatch(/^https:\/\/stand-in-[\w-]+\.invalid$/)
    expect(cloud.standIns()).toContainEqual({ name: 'ssm:/shop/currency', value: 'EUR', isSet: true })
  })

  it('sends events from an imported table to an imported bus, and shows what skipped targets would receive', async () => {
    const { url, stop } = await startConsole(cloud, { port: 0, onWarning: expect.unreachable })
    onTestFinished(stop)
    const eventId = await publish()

    expect(logOf('Auditor')).toContain(eventId)
    for (const target of [
      'Dev/Shop/Log',
      'Dev/Shop/Machine',
      'Dev/Shop/Report',
      `arn:aws:lambda:${LOCATION}:function:legacy`,
      'arn:aws:events:us-east-2:999988887777:event-bus/company',
    ])
      expect(
        cloud.standInDeliveries(target).map(({ input }) => JSON.parse(input).detail.metadata.eventId),
        target,
      ).toEqual([eventId])
    expect(cloud.standInDeliveries('Dev/Shop/Topic')).toMatchObject([{ input: '"ThingHappened"' }])

    const browser = await startBrowser()
    onTestFinished(() => browser.close())
    const page = await browser.newPage()
    await page.goto(url)
    const delivery = page.locator('.deliveries details').filter({ hasText: 'ThingHappened to states:' })
    await delivery.locator('summary').click()
    await delivery.getByText(eventId).waitFor()
  })

  it('records what a schedule sends to a topic', async () => {
    await cloud.quiet()
    expect(cloud.standInDeliveries('Dev/Shop/Ticks').at(-1)?.input).toBe('tick')
  })

  it("creates an imported inbox table with the inbox's keys", async () => {
    const { Table } = await dynamodb.send(new DescribeTableCommand({ TableName: 'seen' }))
    expect(Table?.KeySchema).toEqual([{ AttributeName: 'id', KeyType: 'HASH' }])
  })

  it('reads an imported queue, and the stream of an imported table whose keys were set', async () => {
    const sqs = new SQSClient(cloud.clientConfig)
    onTestFinished(() => sqs.destroy())
    await sqs.send(new SendMessageCommand({ QueueUrl: cloud.physicalId('jobs'), MessageBody: 'a job' }))
    await dynamodb.send(
      new PutItemCommand({ TableName: 'products', Item: { id: { N: '1' }, name: { S: 'teapot' } } }),
    )
    await cloud.clock.advance('1m')
    expect(logOf('Api')).toContain('a job')
    expect(logOf('Api')).toContain('teapot')
  })

  it('changes nothing and repeats no warning when it is deployed again', async () => {
    const before = cloud.warnings().length
    expect(await cloud.deploy(assembly)).toEqual([])
    expect(cloud.warnings().slice(before)).toEqual([])
  })

  it('runs a skipped function after a deployment makes it runnable, and skips it again after a change back', async () => {
    await cloud.deploy(synthGrownApp(Runtime.NODEJS_26_X))
    const handled = await publish()
    expect(logOf('Report')).toContain(handled)

    await cloud.deploy(assembly)
    const recorded = await publish()
    const inputs = cloud
      .standInDeliveries('Dev/Shop/Report')
      .map(({ input }) => input)
      .join()
    expect(inputs).toContain(recorded)
    expect(inputs).not.toContain(handled)
  })
})
