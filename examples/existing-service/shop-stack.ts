import { fileURLToPath } from 'node:url'
import { CfnOutput, Duration, Stack } from 'aws-cdk-lib'
import { LambdaIntegration, RestApi } from 'aws-cdk-lib/aws-apigateway'
import { AttributeType, BillingMode, Table } from 'aws-cdk-lib/aws-dynamodb'
import { EventBus, Rule } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { Runtime } from 'aws-cdk-lib/aws-lambda'
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { NodejsFunction } from 'aws-cdk-lib/aws-lambda-nodejs'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { EmailSubscription } from 'aws-cdk-lib/aws-sns-subscriptions'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import type { Construct } from 'constructs'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { ordering } from './src/consumers.js'

/** A shop that had a dual write. What the outbox added or changed is marked "New". */
export class ShopStack extends Stack {
  constructor(scope: Construct, id: string) {
    super(scope, id)
    const baskets = this.#table('Baskets', 'userName')
    const orders = this.#table('Orders', 'orderId')
    const environment = { BASKETS_TABLE: baskets.tableName, ORDERS_TABLE: orders.tableName }
    const eventBus = new EventBus(this, 'Bus')

    const storefront = this.#function('Storefront', 'storefront.ts', environment)
    baskets.grant(storefront, 'dynamodb:PutItem', 'dynamodb:Scan')
    orders.grant(storefront, 'dynamodb:Scan')

    const checkout = this.#function('Checkout', 'checkout.ts', environment)
    baskets.grant(checkout, 'dynamodb:GetItem', 'dynamodb:DeleteItem')
    // New. Use your own address, and confirm the email that AWS sends.
    const topic = new Topic(this, 'Alarms')
    topic.addSubscription(new EmailSubscription('on-call@example.com'))
    // New. It replaces `eventBus.grantPutEventsTo(checkout)`.
    const outbox = new TransactionalOutbox(this, 'Outbox', {
      source: 'shop.baskets',
      eventBus,
      monitoring: { topic },
    })
    outbox.grantWrite(checkout)

    const api = new RestApi(this, 'Api', { cloudWatchRole: false })
    api.root.addResource('orders').addMethod('GET', new LambdaIntegration(storefront))
    const allBaskets = api.root.addResource('baskets')
    allBaskets.addMethod('GET', new LambdaIntegration(storefront))
    const basket = allBaskets.addResource('{userName}')
    basket.addMethod('PUT', new LambdaIntegration(storefront))
    basket.addResource('checkout').addMethod('POST', new LambdaIntegration(checkout))
    new CfnOutput(this, 'ApiUrl', { value: api.url })

    // New: the retention and the number of tries, which the retries need. They were 4 days and 3.
    const deadLetters = new Queue(this, 'OrderDeadLetters', { retentionPeriod: Duration.days(14) })
    const queue = new Queue(this, 'OrderQueue', {
      visibilityTimeout: Duration.seconds(60),
      deadLetterQueue: { queue: deadLetters, maxReceiveCount: 250 },
    })
    const rule = new Rule(this, 'CheckoutRule', {
      eventBus,
      eventPattern: { source: ['shop.baskets'], detailType: ['BasketCheckedOut'] },
    })
    const createOrder = this.#function('CreateOrder', 'create-order.ts', environment)
    orders.grant(createOrder, 'dynamodb:PutItem')
    // New: `reportBatchItemFailures`.
    createOrder.addEventSource(new SqsEventSource(queue, { reportBatchItemFailures: true }))
    // New, and so is the target's `deadLetterQueue`.
    const consumer = outbox.addConsumer(ordering, { handler: createOrder, queue, rule })
    rule.addTarget(new SqsQueue(queue, { deadLetterQueue: consumer.undeliveredQueue }))
  }

  #table(id: string, key: string): Table {
    return new Table(this, id, {
      partitionKey: { name: key, type: AttributeType.STRING },
      billingMode: BillingMode.PAY_PER_REQUEST,
    })
  }

  #function(id: string, file: string, environment: Record<string, string>): NodejsFunction {
    return new NodejsFunction(this, id, {
      entry: fileURLToPath(new URL(`src/${file}`, import.meta.url)),
      runtime: Runtime.NODEJS_26_X,
      memorySize: 256,
      timeout: Duration.seconds(10),
      environment,
      bundling: {
        bundleAwsSDK: true,
        mainFields: ['module', 'main'],
        minify: true,
        tsconfig: 'tsconfig.json',
      },
    })
  }
}
