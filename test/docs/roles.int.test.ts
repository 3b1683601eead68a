// The pages' samples of roles, on the guide's production stack, with IAM enforced.

import { Lambda } from '@aws-sdk/client-lambda'
import { SQS } from '@aws-sdk/client-sqs'
import { App, Stack, Stage } from 'aws-cdk-lib'
import { Annotations, Match, Template } from 'aws-cdk-lib/assertions'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { type IRole, PolicyStatement, Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam'
import { LogGroup } from 'aws-cdk-lib/aws-logs'
import { CodeBuildStep, CodePipeline, CodePipelineSource, ShellStep } from 'aws-cdk-lib/pipelines'
import { defineConsumer } from 'serverless-outbox'
import { OutboxConsumer } from 'serverless-outbox/cdk'
import { afterAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { useShortPolls } from '../../cli/test/commands/erase/short-polls.js'
import { signIn } from '../../cli/test/commands/set-up.js'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { runCli, runInShop } from '../support/cli/run-cli.js'
import { mail, orderPlaced } from './guide-shop-events.js'
import { addProductionOutbox, DEPLOY } from './production-outbox.js'
import { runSample, sampleWith } from './stack-samples.js'

const DEPLOYING = 'docs/deploying.md'
const DENIED = /lack permission|not authorized|^unknown /m

useShortPolls()

/** The local cloud gives out only the credentials of functions, so each role gets one. */
function setUpApp(): App {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const [tools, shop, media] = [new Stack(app, 'Tools'), new Stack(app, 'Shop'), new Stack(app, 'Media')]
  const outbox = addProductionOutbox(shop)
  const onCallRole = runSample<Role>(shop, `${sampleWith(DEPLOY, 'grantOnCall')}return onCallRole`, {
    outbox,
  })
  const assumedBy = new ServicePrincipal('lambda.amazonaws.com')
  const trust = new PolicyStatement({ actions: ['sts:AssumeRole'], principals: [assumedBy] })
  onCallRole.assumeRolePolicy?.addStatements(trust)
  handlerFunction(shop, 'Person', { role: onCallRole })

  const logGroup = new LogGroup(media, 'Logs')
  const consumer = new OutboxConsumer(media, 'Mail', mail, {
    eventBus: EventBus.fromEventBusName(media, 'Bus', 'default'),
    source: 'aws.s3',
    handler: handlerFunction(media, 'Handler', { logGroup }),
    monitoring: {},
  })
  runSample(media, sampleWith('docs/security.md', 'consumer.grantOperate'), {
    consumer,
    onCallRole,
    logGroup,
  })

  handlerFunction(tools, 'Step', { role: new Role(tools, 'Checks', { roleName: 'shop-checks', assumedBy }) })
  shop.addStackDependency(tools)
  runSample(shop, sampleWith(DEPLOYING, 'fromRoleName'), { outbox })
  outbox.grantVerify(handlerFunction(shop, 'OnlyVerifies').role as IRole)
  return app
}

const cloud = await startEnforcedCloud({ assembly: setUpApp().synth().directory })
const administrator = new SQS(cloud.clientConfig)
const sqs = new SQS(await cloud.clientConfigAs('Shop/Person'))
await cloud.clock.advance('2m')

afterAll(async () => {
  for (const client of [administrator, sqs]) client.destroy()
  await cloud.stop()
})

async function putMessageInto(path: string): Promise<string> {
  const QueueUrl = cloud.physicalId(path)
  await administrator.sendMessage({ QueueUrl, MessageBody: '{}' })
  return QueueUrl
}

/** @returns what the command printed, if it succeeded and nothing was denied */
async function type(command: string): Promise<string> {
  const { code, out, error } = await runCli([
    ...command.split(' '),
    '--endpoint-url',
    cloud.endpoint,
    '--region',
    cloud.region,
  ])
  expect(code, out + error).toBe(0)
  expect(out + error).not.toMatch(DENIED)
  return out
}

describe("a pipeline's role", () => {
  it('gets its policies inside a stage, without a warning', () => {
    const env = { account: '111122223333', region: 'eu-west-1' }
    const tools = new Stack(new App(), 'Tools', { env })
    const prod = new Stage(tools, 'Prod', { env })
    const shop = new Stack(prod, 'Shop')
    runSample(shop, sampleWith(DEPLOYING, 'fromRoleName'), { outbox: addProductionOutbox(shop) })
    const source = CodePipelineSource.gitHub('example/shop', 'main')
    const synth = new ShellStep('Synth', { input: source, commands: ['npx cdk synth'] })
    const pipeline = new CodePipeline(tools, 'Pipeline', { synth })
    const step = sampleWith(DEPLOYING, 'addStage')
    runSample(tools, step, { CodeBuildStep, pipeline, prod, source })

    expect(step).toContain(`--stack ${shop.stackName}'`)
    Template.fromStack(tools).hasResourceProperties('AWS::IAM::Role', { RoleName: 'shop-checks' })
    Template.fromStack(shop).hasResourceProperties('AWS::IAM::ManagedPolicy', { Roles: ['shop-checks'] })
    Annotations.fromStack(shop).hasNoWarning('*', Match.stringLikeRegexp('serverless-outbox'))
  })

  it("runs `doctor` and `verify` without the operator's tag", async () => {
    await signIn(cloud, 'Tools/Step')
    for (const command of ['doctor', 'verify']) await type(`${command} --stack Shop`)
  })

  it('cannot run all of `doctor` with only `grantVerify`', async () => {
    await signIn(cloud, 'Shop/OnlyVerifies')
    const { code, out, error } = await runInShop(cloud, ['doctor'])
    expect([code, out + error]).toEqual([1, expect.stringMatching(DENIED)])
  })
})

describe("the guide's on-call role", () => {
  beforeEach(() => signIn(cloud, 'Shop/Person'))

  it.each([
    ['Shipping/DeadLetterQueue', 'Shipping/Queue'],
    ['DeadLetterQueue', 'RedriveQueue'],
  ])('redrives %s in the SQS console', async (...paths) => {
    const [SourceArn, DestinationArn] = paths.map((path) =>
      String(cloud.attribute(`Shop/Outbox/${path}`, 'Arn')),
    )
    const url = await putMessageInto(`Shop/Outbox/${paths[0]}`)
    expect((await sqs.listQueues({})).QueueUrls).toContain(url)
    await sqs.startMessageMoveTask({ SourceArn, DestinationArn })
    await cloud.clock.advance('5s')
    const { Results } = await sqs.listMessageMoveTasks({ SourceArn })
    expect(Results).toMatchObject([{ Status: 'COMPLETED', ApproximateNumberOfMessagesMoved: 1 }])
  })

  it("reads and purges the relay's failures, and cannot purge dead letters", async () => {
    const QueueUrl = await putMessageInto('Shop/Outbox/RelayFailureQueue')
    expect((await sqs.receiveMessage({ QueueUrl })).Messages).toHaveLength(1)
    await sqs.purgeQueue({ QueueUrl })
    const letters = cloud.physicalId('Shop/Outbox/Shipping/DeadLetterQueue')
    await expect(sqs.purgeQueue({ QueueUrl: letters })).rejects.toThrow(DENIED)
  })

  it('starts the check', async () => {
    const lambda = new Lambda(await cloud.clientConfigAs('Shop/Person'))
    onTestFinished(() => lambda.destroy())
    const FunctionName = cloud.physicalId('Shop/Outbox/Verifier')
    await lambda.invoke({ FunctionName, InvocationType: 'Event' })
    await cloud.clock.advance('2m')
    expect(cloud.logLines('Shop/Outbox/Verifier').join('\n')).toContain('"completed":true')
  })

  it("operates a consumer of S3's events with that consumer's grants", async () => {
    await type('doctor --stack Media')
    await putMessageInto('Media/Mail/DeadLetterQueue')
    expect(await type('redrive --all --consumer Mail --stack Media --yes')).toContain('1 redriven')
    for (const command of ['pause --consumer', 'resume --consumer', 'recover'])
      await type(`${command} Mail --stack Media --yes`)
  })
})

it("the check's role can verify another app's consumer once that app has granted it", async () => {
  const verifyAfter = async (sample: string) => {
    const app = new App()
    const stack = new Stack(app, 'Finance')
    const books = defineConsumer('Books', { events: [orderPlaced], effects: 'transaction' })
    const consumer = new OutboxConsumer(stack, 'Books', books, {
      eventBus: EventBus.fromEventBusName(stack, 'Bus', cloud.physicalId('Shop/Outbox/EventBus')),
      source: 'shop.orders',
      handler: handlerFunction(stack),
      monitoring: {},
    })
    runSample(stack, sample, { consumer, verifierRoleName: cloud.physicalId('Shop/Outbox/VerifierRole') })
    await cloud.deploy(app.synth().directory)
    return runInShop(cloud, ['verify'])
  }
  await signIn(cloud, 'Shop/Outbox/Verifier')
  expect(await verifyAfter('')).toMatchObject({ code: 1 })
  expect(await verifyAfter(sampleWith(DEPLOY, 'consumer.grantVerify'))).toMatchObject({
    code: 0,
    out: expect.stringMatching(/^Books /m),
  })
})
