import { fileURLToPath } from 'node:url'
import { Duration, Stack } from 'aws-cdk-lib'
import { ContainerImage } from 'aws-cdk-lib/aws-ecs'
import { ApplicationLoadBalancedFargateService } from 'aws-cdk-lib/aws-ecs-patterns'
import { Runtime } from 'aws-cdk-lib/aws-lambda'
import { NodejsFunction, OutputFormat } from 'aws-cdk-lib/aws-lambda-nodejs'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { EmailSubscription } from 'aws-cdk-lib/aws-sns-subscriptions'
import type { Construct } from 'constructs'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { loyalty } from '../src/events.js'

/** A server on Fargate takes orders, and a Lambda function awards points for each. */
export class ShopStack extends Stack {
  constructor(scope: Construct, id: string) {
    super(scope, id)
    // Use your own address, and confirm the email that AWS sends.
    const topic = new Topic(this, 'Alarms')
    topic.addSubscription(new EmailSubscription('you@example.com'))
    const outbox = new TransactionalOutbox(this, 'Outbox', {
      source: 'shop',
      monitoring: { topic },
    })

    const api = new ApplicationLoadBalancedFargateService(this, 'Api', {
      taskImageOptions: {
        image: ContainerImage.fromRegistry('example.com/shop:1'), // use your own image
        command: ['node', 'dist/src/main.js', '0.0.0.0'],
        containerPort: 3000,
        environment: outbox.writerEnvironment,
      },
      publicLoadBalancer: false, // the routes have no authentication
      minHealthyPercent: 100,
      circuitBreaker: { rollback: true },
    })
    outbox.grantReadWrite(api.taskDefinition.taskRole)
    api.targetGroup.configureHealthCheck({ path: '/health' })

    const listener = new NodejsFunction(this, 'Listener', {
      entry: fileURLToPath(new URL('../src/lambda.js', import.meta.url)), // in dist, like this stack
      bundling: {
        externalModules: [
          // Nest's optional packages
          '@nestjs/microservices',
          '@nestjs/websockets',
          'class-transformer',
          'class-validator',
        ],
        format: OutputFormat.ESM, // for the top-level await
        banner: "const require = process.getBuiltinModule('module').createRequire(import.meta.url);",
        mainFields: ['module', 'main'],
      },
      runtime: Runtime.NODEJS_26_X,
      memorySize: 512,
      timeout: Duration.seconds(10),
    })
    // The inbox shares the outbox's table, so the repositories use that table in the listener too.
    const consumer = outbox.addConsumer(loyalty, { handler: listener, inbox: { table: outbox.table } })
    outbox.grantReadWrite(listener)
    // The server must not publish before the consumer is ready for its events.
    api.service.node.addDependency(consumer, listener)
  }
}
