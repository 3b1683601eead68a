import {
  App,
  CfnCondition,
  CfnOutput,
  CfnParameter,
  Duration,
  Fn,
  NestedStack,
  RemovalPolicy,
  SecretValue,
  Stack,
  Stage,
} from 'aws-cdk-lib'
import { Distribution } from 'aws-cdk-lib/aws-cloudfront'
import { S3BucketOrigin } from 'aws-cdk-lib/aws-cloudfront-origins'
import { UserPool } from 'aws-cdk-lib/aws-cognito'
import { Table, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { Vpc } from 'aws-cdk-lib/aws-ec2'
import { Repository } from 'aws-cdk-lib/aws-ecr'
import { EventBus, Rule, RuleTargetInput } from 'aws-cdk-lib/aws-events'
import * as targets from 'aws-cdk-lib/aws-events-targets'
import { Stream } from 'aws-cdk-lib/aws-kinesis'
import * as lambda from 'aws-cdk-lib/aws-lambda'
import { DynamoEventSource, KinesisEventSource, SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { LogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs'
import { Bucket } from 'aws-cdk-lib/aws-s3'
import { BucketDeployment, Source } from 'aws-cdk-lib/aws-s3-deployment'
import { Schedule, ScheduleExpression, ScheduleTargetInput } from 'aws-cdk-lib/aws-scheduler'
import { SnsPublish } from 'aws-cdk-lib/aws-scheduler-targets'
import { Secret } from 'aws-cdk-lib/aws-secretsmanager'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { type CfnQueue, Queue } from 'aws-cdk-lib/aws-sqs'
import { StringParameter } from 'aws-cdk-lib/aws-ssm'
import { DefinitionBody, Pass, StateMachine } from 'aws-cdk-lib/aws-stepfunctions'
import { AwsCustomResource, AwsCustomResourcePolicy, PhysicalResourceId } from 'aws-cdk-lib/custom-resources'
import type { Construct } from 'constructs'
import { TransactionalOutbox } from '../../lib/cdk/index.js'
import { defineConsumer } from '../../lib/index.js'
import { thingHappened } from '../support/events.js'

const ELSEWHERE = 'us-east-2:999988887777'

/** Logs its event, and returns its environment variables. */
function nodeFunction(
  scope: Construct,
  id: string,
  props: Partial<lambda.FunctionProps> = {},
): lambda.Function {
  return new lambda.Function(scope, id, {
    runtime: lambda.Runtime.NODEJS_26_X,
    handler: 'index.handler',
    code: lambda.Code.fromInline(
      'exports.handler = async (e) => { console.log(JSON.stringify(e)); return { ...process.env } }',
    ),
    ...props,
  })
}

/**
 * An app that has grown for years. Its outbox uses an imported table and an imported bus.
 * @param reportRuntime the runtime of the function `Report`
 * @returns the folder of its cloud assembly
 */
export function synthGrownApp(reportRuntime = lambda.Runtime.PYTHON_3_13): string {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const stage = new Stage(app, 'Dev', { env: { account: '111122223333', region: 'eu-west-1' } })
  const { vpc, users } = sharedStack(new Stack(stage, 'Shared'))
  const stack = new Stack(stage, 'Shop')

  const eventBus = EventBus.fromEventBusName(stack, 'Bus', 'company')
  const table = TableV2.fromTableAttributes(stack, 'Table', {
    tableArn: 'arn:aws:dynamodb:eu-west-1:111122223333:table/orders',
    tableStreamArn: Fn.importValue('OrdersChanges'),
    grantIndexPermissions: true,
  })
  const tableHas = { ownerIndex: true, timeToLive: true, newImages: true }
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    verify: true,
    source: 'shop',
    eventBus,
    table,
    tableHas,
    monitoring: {},
  })
  const inbox = {
    table: Table.fromTableName(stack, 'Seen', 'seen'),
    keys: { partitionKey: 'id' },
    tableHas: { timeToLive: true },
  }
  const audit = defineConsumer('Audit', { events: [thingHappened], effects: 'transaction' })
  outbox.addConsumer(audit, { handler: nodeFunction(stack, 'Auditor'), inbox })

  const report = nodeFunction(stack, 'Report', { runtime: reportRuntime, retryAttempts: 0 })
  const image = new lambda.DockerImageFunction(stack, 'Image', {
    code: lambda.DockerImageCode.fromEcr(Repository.fromRepositoryName(stack, 'Images', 'images')),
  })
  image.addFunctionUrl()
  image.addEventSource(new SqsEventSource(new Queue(stack, 'Pictures')))
  const topic = new Topic(stack, 'Topic')
  const machine = new StateMachine(stack, 'Machine', {
    definitionBody: DefinitionBody.fromChainable(new Pass(stack, 'Pass')),
  })
  const eventPattern = { source: ['shop'] }
  new Rule(stack, 'Others', {
    eventBus,
    eventPattern,
    targets: [
      new targets.CloudWatchLogGroup(new LogGroup(stack, 'Log')),
      new targets.SnsTopic(topic, { message: RuleTargetInput.fromEventPath('$.detail-type') }),
      new targets.SfnStateMachine(machine),
      new targets.LambdaFunction(report),
      new targets.LambdaFunction(lambda.Function.fromFunctionName(stack, 'Legacy', 'legacy')),
    ],
  })
  const partner = EventBus.fromEventBusArn(stack, 'Partner', `arn:aws:events:${ELSEWHERE}:event-bus/company`)
  new Rule(stack, 'ToPartner', { eventBus, eventPattern, targets: [new targets.EventBus(partner)] })
  new Schedule(stack, 'Hourly', {
    schedule: ScheduleExpression.rate(Duration.hours(1)),
    target: new SnsPublish(new Topic(stack, 'Ticks'), { input: ScheduleTargetInput.fromText('tick') }),
  })

  const lookUp = new AwsCustomResource(stack, 'LookUp', {
    onCreate: { service: 'SSM', action: 'getParameter', physicalResourceId: PhysicalResourceId.of('x') },
    policy: AwsCustomResourcePolicy.fromSdkCalls({ resources: ['*'] }),
    installLatestAwsSdk: false,
  })
  const jobs = Queue.fromQueueArn(stack, 'Jobs', `arn:aws:sqs:${ELSEWHERE}:jobs`)
  const mode = new CfnParameter(stack, 'Mode', { allowedValues: ['test', 'live'] })
  const api = nodeFunction(stack, 'Api', {
    vpc,
    logRetention: RetentionDays.ONE_DAY,
    environment: {
      POOL: users.userPoolArn,
      SECRET_ARN: new Secret(stack, 'Key').secretArn,
      PASSWORD: SecretValue.secretsManager('database', { jsonField: 'password' }).unsafeUnwrap(),
      MACHINE: machine.stateMachineArn,
      CURRENCY: StringParameter.valueForStringParameter(stack, '/shop/currency'),
      COUNTRY: StringParameter.valueFromLookup(stack, '/shop/country'),
      LOOKED_UP: lookUp.getResponseField('Parameter.Value'),
      BILLING: Fn.importValue('BillingUrl'),
      MODE: mode.valueAsString,
      JOBS: jobs.queueUrl,
    },
  })
  api.addEventSource(new SqsEventSource(jobs))
  const startingPosition = lambda.StartingPosition.LATEST
  api.addEventSource(new KinesisEventSource(new Stream(stack, 'Clicks'), { startingPosition }))
  for (const name of ['products', 'stock']) {
    const tableStreamArn = `arn:aws:dynamodb:eu-west-1:111122223333:table/${name}/stream/2024-01-01T00:00:00.000`
    const imported = Table.fromTableAttributes(stack, name, { tableName: name, tableStreamArn })
    imported.grantReadWriteData(api)
    api.addEventSource(new DynamoEventSource(imported, { startingPosition }))
  }
  const isLive = new CfnCondition(stack, 'IsLive', { expression: Fn.conditionEquals(mode, 'live') })
  ;(new Queue(stack, 'LiveOnly').node.defaultChild as CfnQueue).cfnOptions.condition = isLive
  new CfnOutput(stack, 'Site', { value: website(new NestedStack(stack, 'Web')) })
  return app.synth().directory
}

function sharedStack(stack: Stack): { vpc: Vpc; users: UserPool } {
  const users = new UserPool(stack, 'Users')
  users.addClient('Web')
  return { vpc: new Vpc(stack, 'Vpc', { maxAzs: 2, restrictDefaultSecurityGroup: true }), users }
}

function website(stack: Stack): string {
  const bucket = new Bucket(stack, 'Files', { autoDeleteObjects: true, removalPolicy: RemovalPolicy.DESTROY })
  const origin = S3BucketOrigin.withOriginAccessControl(bucket)
  const distribution = new Distribution(stack, 'Site', { defaultBehavior: { origin } })
  new BucketDeployment(stack, 'Upload', {
    destinationBucket: bucket,
    distribution,
    sources: [Source.data('index.html', 'Hello')],
  })
  return `https://${distribution.distributionDomainName}`
}
