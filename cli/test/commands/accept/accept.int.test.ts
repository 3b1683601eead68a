// These tests run the code for a real AWS account, with tiny stacks and a profile that points to a local cloud.
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  CloudFormationClient,
  CreateStackCommand,
  DeleteStackCommand,
  DescribeStacksCommand,
} from '@aws-sdk/client-cloudformation'
import {
  CreateBucketCommand,
  DeleteBucketCommand,
  DeleteObjectCommand,
  ListBucketsCommand,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3'
import { ListQueuesCommand, SQSClient } from '@aws-sdk/client-sqs'
import { CfnOutput, CfnResource, RemovalPolicy } from 'aws-cdk-lib'
import { Bucket } from 'aws-cdk-lib/aws-s3'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import type { LocalCloud } from '../../../../local/cloud/index.js'
import { startEnforcedCloud } from '../../../../local/test/support/enforced-cloud.js'
import { useRealTime } from '../../../../test/support/time/test-time.js'
import type { Suite } from '../../../accept/app.js'
import type { Check } from '../../../accept/check.js'
import { accept } from '../../../commands/accept/accept.js'
import type { AcceptOptions } from '../../../commands/accept/options.js'
import { awsTarget, customBusObstacle } from '../../../commands/accept/target.js'
import { interruptible } from '../../../commands/interrupt.js'
import type { Terminal } from '../../../commands/terminal.js'

useRealTime() // an acceptance run polls without a pause

const ACCOUNT = '210987654321'
const WHERE = "--region eu-west-2 --profile 'r&d'"
const ONE_QUEUE = JSON.stringify({ Resources: { Queue: { Type: 'AWS::SQS::Queue' } } })

let cloud: LocalCloud
let s3: S3Client
let cloudFormation: CloudFormationClient
let bystanders: unknown[]

beforeAll(async () => {
  cloud = await startEnforcedCloud({ stacks: [], accountId: ACCOUNT, region: 'eu-west-2' })
  s3 = new S3Client(cloud.clientConfig)
  cloudFormation = new CloudFormationClient(cloud.clientConfig)
  const { accessKeyId, secretAccessKey } = cloud.clientConfig.credentials
  const file = join(mkdtempSync(join(tmpdir(), 'profile-')), 'credentials')
  writeFileSync(file, `[r&d]\naws_access_key_id=${accessKeyId}\naws_secret_access_key=${secretAccessKey}`)
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', file)
  vi.stubEnv('AWS_ENDPOINT_URL', cloud.endpoint)

  // Another run in the same account, which must stay untouched.
  const other = 'outbox-accept-0123456789'
  await s3.send(new CreateBucketCommand({ Bucket: other }))
  await cloudFormation.send(new CreateStackCommand({ StackName: `${other}-tiny`, TemplateBody: ONE_QUEUE }))
  bystanders = await inventory()
})

afterEach(async () => {
  cloud.faults.clear()
  expect(await inventory()).toEqual(bystanders)
})

afterAll(() => cloud.stop())

async function inventory(): Promise<unknown[]> {
  const { Stacks = [] } = await cloudFormation.send(new DescribeStacksCommand({}))
  const { Buckets = [] } = await s3.send(new ListBucketsCommand({}))
  const { QueueUrls } = await new SQSClient(cloud.clientConfig).send(new ListQueuesCommand({}))
  return [Stacks.map(({ StackName }) => StackName), Buckets.map(({ Name }) => Name), QueueUrls]
}

function check(id: string, run: Check['run'], kind: Check['kind'] = 'requirement'): Check {
  return { id, kind, run, assumption: 'It works.', dependents: ['README.md'], expected: 'yes' }
}

function tiny(...checks: Check[]): Suite {
  return {
    id: 'tiny',
    checks,
    addResources: (stack) => {
      new Queue(stack, 'Queue', { removalPolicy: RemovalPolicy.RETAIN })
      new CfnOutput(stack, 'Bucket', { value: new Bucket(stack, 'Archive').bucketName })
      new CfnOutput(stack, 'Stack', { value: stack.stackName })
    },
  }
}

const fillsBucket = check('fills-bucket', async ({ client, output }) => {
  await client(S3Client).send(new PutObjectCommand({ Bucket: output('Bucket'), Key: 'a/b', Body: 'c' }))
  return 'yes'
})

async function run(
  suites: Suite[],
  { ask, ...options }: Partial<AcceptOptions> & Pick<Terminal, 'ask'> = { yes: true },
  lines: string[] = [],
) {
  const out = mkdtempSync(join(tmpdir(), 'reports-'))
  const print = (line: string): void => void lines.push(line)
  const terminal = { out: print, error: print, ask }
  const target = {
    ...(await awsTarget({ profile: 'r&d', region: cloud.region })),
    pause: async () => {},
  }
  let code: number | undefined
  await interruptible(async (_, signal) => {
    code = await accept({ out, ...options }, { terminal, target, suites, signal })
  })
  const [json = 'null', markdown] = readdirSync(out)
    .sort()
    .map((file) => readFileSync(join(out, file), 'utf8'))
  const printed = lines.join('\n')
  return { code, printed, report: JSON.parse(json), markdown, name: /outbox-accept-\w+/.exec(printed)?.[0] }
}

it('shows the plan, and creates nothing without a yes and a place for the reports', async () => {
  const operations = new Set<string>()
  onTestFinished(
    cloud.intercept(({ operation }, next) => {
      operations.add(operation)
      return next()
    }),
  )
  const refused = await run([tiny()], { ask: async () => 'n' })
  expect(refused).toMatchObject({ code: 1, report: null })
  for (const text of [ACCOUNT, cloud.endpoint, '1 AWS::SQS::Queue', 'at most 1 USD', 'Nothing was created.'])
    expect(refused.printed).toContain(text)
  await expect(run([tiny()], {})).rejects.toThrow('--yes')
  await expect(run([tiny()], { yes: true, out: 'package.json/reports' })).rejects.toThrow('--out')
  expect((await run([tiny()], { dryRun: true, yes: true })).code).toBe(0)
  expect([...operations]).toEqual(['GetCallerIdentity', 'ListEventBuses'])
})

it('runs after a yes, despite throttling, in a Region without the v2 bus', async () => {
  cloud.faults.inject({ service: 'eventsv2', kind: 'error', code: 'UnknownOperationException' })
  for (const call of ['s3 PutObject', 's3 DeleteBucket', 'cloudformation CreateStack']) {
    const [service = '', operation] = call.split(' ')
    cloud.faults.inject({ service, operation, kind: 'throttle', times: 1 })
  }
  // The SDK does not retry this one, so it takes a second round of the clean-up.
  cloud.faults.inject({
    service: 's3',
    operation: 'DeleteObject',
    kind: 'error',
    code: 'AccessDenied',
    times: 1,
  })
  const question = check('question', async () => `arn:aws:sqs:eu-west-2:${ACCOUNT}:q`, 'observation')
  const custom: Suite = {
    ...tiny(check('on-custom-bus', async () => 'yes')),
    id: 'custom',
    needsCustomBus: true,
  }

  const { code, printed, report, markdown } = await run([tiny(fillsBucket, question), custom], {
    ask: async () => 'y',
  })

  expect(code, printed).toBe(0)
  expect(printed).toContain('Skipping 1 check. The v2 bus is not available in eu-west-2.')
  expect(printed).toMatch(/^fills-bucket +yes +yes +pass$/m)
  expect(printed).toContain('3 checks: 1 pass, 1 differs, 1 not run')
  expect(report).toMatchObject({
    ranOn: 'custom endpoint',
    disagreements: ['question'],
    problems: [],
    leftovers: [],
  })
  expect(markdown).toContain('| question | observation | yes | arn:aws:sqs:eu-west-2:ACCOUNT:q | README.md |')
  expect(JSON.stringify(report) + markdown).not.toContain(ACCOUNT)
})

it('reports a deployment that fails halfway, and still checks the other stack', async () => {
  const broken: Suite = {
    id: 'broken',
    checks: [check('never-starts', async () => 'yes')],
    addResources: (stack) => {
      const properties = { EventPattern: { source: 'not a list' } }
      new CfnResource(stack, 'Rule', { type: 'AWS::Events::Rule', properties }).node.addDependency(
        new Queue(stack, 'Queue'),
      )
    },
  }
  const { code, report } = await run([broken, tiny(check('wrong', async () => 'no'))])
  expect(code).toBe(1)
  expect(report).toMatchObject({
    checks: [{ verdict: 'not run' }, { verdict: 'fail' }],
    disagreements: ['wrong'],
    problems: [expect.stringMatching(/cdk deploy \S+-broken failed.*pattern/is)],
    leftovers: [],
  })
})

it('cleans up after ctrl-C during the deployment', async () => {
  onTestFinished(
    cloud.intercept(async ({ operation }, next) => {
      const response = await next()
      if (operation === 'CreateStack') process.emit('SIGINT')
      return response
    }),
  )
  expect(await run([tiny(fillsBucket)])).toMatchObject({
    code: 1,
    report: { checks: [{ verdict: 'not run' }], problems: ['The run was interrupted.'], leftovers: [] },
  })
})

it('keeps finished results after ctrl-C during the checks, and deletes the stack that a check created', async () => {
  const lines: string[] = []
  const stopped = check('stopped', async ({ client, output, clock }) => {
    const StackName = `${output('Stack')}-extra`
    await client(CloudFormationClient).send(new CreateStackCommand({ StackName, TemplateBody: ONE_QUEUE }))
    expect(lines.at(-1)).toMatch(/^quick /)
    process.emit('SIGINT')
    await clock.sleep(3_600_000)
    return 'yes'
  })
  const suite = {
    ...tiny(
      stopped,
      check('quick', async () => 'yes'),
    ),
    stackOfChecks: 'extra',
  }
  expect(await run([suite], { yes: true }, lines)).toMatchObject({
    code: 1,
    report: { checks: [{ actual: 'The run was interrupted.' }, { verdict: 'pass' }], leftovers: [] },
  })
})

it('names a resource that cannot be deleted, and deletes the rest', async () => {
  const stuck: Suite = {
    ...tiny(fillsBucket),
    beforeDelete: ({ Bucket }) => Promise.reject(new Error(`First run:\n  empty ${Bucket}`)),
    // The run does not recognise this as a bucket, so CloudFormation finds it full.
    addResources: (stack) => {
      const properties = { BucketName: 'stuck' }
      new CfnOutput(stack, 'Bucket', {
        value: new CfnResource(stack, 'Stuck', { type: 'AWS::S3::Bucket', properties }).ref,
      })
    },
  }
  const { code, printed, name, report } = await run([stuck])
  expect(code).toBe(1)
  expect(report.leftovers).toEqual([
    expect.stringMatching(/AWS::S3::Bucket stuck: .*not empty/),
    'Error: First run:\n  empty stuck',
  ])
  expect(printed.split('To delete the rest')[1]?.match(/aws .*/g)).toEqual([
    `aws cloudformation delete-stack --stack-name ${name}-tiny ${WHERE} --endpoint-url ${cloud.endpoint}`,
    `aws cloudformation wait stack-delete-complete --stack-name ${name}-tiny ${WHERE} --endpoint-url ${cloud.endpoint}`,
  ])
  await s3.send(new DeleteObjectCommand({ Bucket: 'stuck', Key: 'a/b' }))
  await cloudFormation.send(new DeleteStackCommand({ StackName: `${name}-tiny` }))
})

it('reports credentials that have expired before the run starts', async () => {
  cloud.faults.inject({ service: 'sts', kind: 'error', code: 'ExpiredToken', status: 403 })
  await expect(run([tiny()])).rejects.toThrow('Your credentials have expired')
})

it('writes the report and prints the commands if the credentials expire during the run', async () => {
  onTestFinished(
    cloud.intercept(async ({ operation }, next) => {
      const response = await next()
      if (operation === 'CreateBucket')
        for (const service of ['sts', 's3', 'cloudformation'])
          cloud.faults.inject({ service, kind: 'error', code: 'ExpiredToken', status: 403 })
      return response
    }),
  )
  const { code, printed, name, report } = await run([tiny(fillsBucket)])
  expect(code).toBe(1)
  expect(report.leftovers).toContainEqual(
    expect.stringContaining(`Bucket ${name}: Your credentials have expired`),
  )
  expect(printed.split('To delete the rest')[1]).toContain(
    `aws s3 rb s3://${name} --force ${WHERE} --endpoint-url ${cloud.endpoint}`,
  )
  cloud.faults.clear()
  await s3.send(new DeleteBucketCommand({ Bucket: name }))
})

it('does not delete a bucket of the same name that the run did not create', async () => {
  cloud.faults.inject({ service: 's3', kind: 'error', code: 'BucketAlreadyExists', status: 409 })
  expect(await run([tiny(fillsBucket)])).toMatchObject({
    code: 1,
    report: { problems: [expect.stringContaining('BucketAlreadyExists')], leftovers: [] },
  })
})

it('counts a missing custom event bus as a problem in a Region that is known to have it', async () => {
  cloud.faults.inject({ service: 'eventsv2', kind: 'error', code: 'UnknownOperationException' })
  const target = await awsTarget({ profile: 'r&d', region: cloud.region })
  expect(await customBusObstacle({ ...target, region: 'us-east-1' })).toMatchObject({ isProblem: true })
})
