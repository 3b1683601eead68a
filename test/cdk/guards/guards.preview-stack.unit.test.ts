import { runSimulation } from '@cloud-copilot/iam-simulate'
import { Mixins, RemovalPolicies, RemovalPolicy } from 'aws-cdk-lib'
import { Bucket, mixins } from 'aws-cdk-lib/aws-s3'
import { defineConsumer } from 'serverless-outbox'
import { expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { resource, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'
import { orderPaid } from '../../support/events.js'

const ACCOUNT = '111122223333'
const CLEANER = 'CustomS3AutoDeleteObjectsCustomResourceProviderRole'

/** The steps of docs/deploying.md#preview-stacks. */
const { stack, outbox, template: synthesise } = setUpOutboxStack({ archive: true })
outbox.addConsumer(defineConsumer('Mail', { events: [orderPaid], effects: 'repeatable' }), {
  handler: handlerFunction(stack),
})
RemovalPolicies.of(stack).destroy()
Mixins.of(stack).apply(new mixins.BucketAutoDeleteObjects())
const template = synthesise()

/** Names each role after its logical ID, and each bucket `bucket`. */
function deployed(_: string, value: unknown): unknown {
  const { 'Fn::GetAtt': attribute, 'Fn::Join': join, Ref: reference } = Object(value)
  if (reference === 'AWS::Partition') return 'aws'
  if (join !== undefined) return join[1].join(join[0])
  if (attribute === undefined) return value
  const id = attribute[0].slice(0, -8)
  return id.endsWith('Role') ? `arn:aws:iam::${ACCOUNT}:role/${id}` : 'arn:aws:s3:::bucket'
}

async function decision(bucket: string, role: string, action: string): Promise<string> {
  const { PolicyDocument } = resource(template, 'AWS::S3::BucketPolicy', bucket).Properties
  const principal = `arn:aws:iam::${ACCOUNT}:role/${role}`
  const result = await runSimulation(
    {
      request: {
        principal,
        action,
        resource: { resource: 'arn:aws:s3:::bucket/object', accountId: ACCOUNT },
        contextVariables: { 'aws:PrincipalArn': principal, 'aws:SecureTransport': 'true' },
      },
      resourcePolicy: JSON.parse(JSON.stringify(PolicyDocument), deployed),
      identityPolicies: [],
      serviceControlPolicies: [],
      resourceControlPolicies: [],
    },
    {},
  )
  if (result.resultType === 'error') throw new Error(JSON.stringify(result.errors))
  return result.overallResult
}

it('a preview stack retains nothing', () => {
  expect(JSON.stringify(template.toJSON())).not.toContain('"Retain')
})

it.each(['OutboxArchive', 'OutboxMailDeadLetterBucket'])('the CDK can empty %s', async (bucket) => {
  const { Properties } = resource(template, 'Custom::S3AutoDeleteObjects', bucket)
  expect(JSON.stringify(Properties['BucketName'])).toContain(bucket)
  for (const action of ['s3:DeleteObject', 's3:DeleteObjectVersion'])
    expect(await decision(bucket, CLEANER, action)).toBe('Allowed')
})

it("the archive's guard still stops other roles", async () => {
  expect(await decision('OutboxArchive', 'Other', 's3:DeleteObject')).toBe('ExplicitlyDenied')
})

it("the guard stops the CDK's role too, if only another bucket is to be emptied", () => {
  const other = setUpOutboxStack({ archive: true })
  new Bucket(other.stack, 'Own', { autoDeleteObjects: true, removalPolicy: RemovalPolicy.DESTROY })
  const policy = resource(other.template(), 'AWS::S3::BucketPolicy', 'OutboxArchive')
  expect(JSON.stringify(policy)).not.toContain(CLEANER)
})
