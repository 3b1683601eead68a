import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { App, Stack } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { expect, it, onTestFinished } from 'vitest'
import { startEnforcedCloud } from '../../../local/test/support/enforced-cloud.js'
import { startBrowser } from '../../../test/support/browser.js'
import { startConsole } from '../../console/start-console.js'

it('shows the queues of an app without an outbox, and invokes its function', async () => {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Plain')
  new Queue(stack, 'Jobs')
  const code = Code.fromAsset('test/support/cloud/logging-handler')
  new LambdaFunction(stack, 'Worker', { runtime: Runtime.NODEJS_26_X, handler: 'index.handler', code })
  const cloud = await startEnforcedCloud({ assembly: app.synth().directory })
  onTestFinished(() => cloud.stop())
  const { url, stop } = await startConsole(cloud, { port: 0, onWarning: expect.unreachable })
  onTestFinished(stop)
  const browser = await startBrowser()
  onTestFinished(() => browser.close())
  const sqs = new SQSClient(cloud.clientConfig)
  onTestFinished(() => sqs.destroy())
  const page = await browser.newPage({ viewport: { width: 375, height: 700 } })
  const jobs = page.locator('.queues dl div').filter({ hasText: 'Plain/Jobs' })

  await page.goto(url)
  await jobs.getByText('0', { exact: true }).waitFor()
  await sqs.send(new SendMessageCommand({ QueueUrl: cloud.physicalId('Plain/Jobs'), MessageBody: 'job' }))
  await jobs.getByText('1', { exact: true }).waitFor()

  await page.getByLabel('JSON to send').fill('{"Records":[]}')
  await page.getByRole('button', { name: 'Invoke' }).click()
  await page.getByRole('status').filter({ hasText: 'Worker' }).waitFor()
  expect(cloud.invocations('Plain/Worker')).toHaveLength(1)
})
