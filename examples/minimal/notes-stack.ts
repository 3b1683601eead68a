import { fileURLToPath } from 'node:url'
import { CfnOutput, Duration, Stack } from 'aws-cdk-lib'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { Runtime } from 'aws-cdk-lib/aws-lambda'
import { NodejsFunction } from 'aws-cdk-lib/aws-lambda-nodejs'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { EmailSubscription } from 'aws-cdk-lib/aws-sns-subscriptions'
import type { Construct } from 'constructs'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { reading } from './reading.js'

/** One function saves notes, and another reacts to each. */
export class NotesStack extends Stack {
  constructor(scope: Construct, id: string) {
    super(scope, id)
    // Use your own address, and confirm the email that AWS sends.
    const topic = new Topic(this, 'Alarms')
    topic.addSubscription(new EmailSubscription('you@example.com'))
    const outbox = new TransactionalOutbox(this, 'Outbox', {
      source: 'notes',
      monitoring: { topic },
    })
    const writer = this.#function('Writer', 'writer.ts')
    // Transactions and reads. `grantWrite` alone allows no reads.
    outbox.grantReadWrite(writer)

    const reader = this.#function('Reader', 'reader.ts')
    const table = new TableV2(this, 'ReaderTable', {
      partitionKey: { name: 'pk', type: AttributeType.STRING },
      sortKey: { name: 'sk', type: AttributeType.STRING },
      timeToLiveAttribute: 'obExpiresAt',
    })
    outbox.addConsumer(reading, { handler: reader, inbox: { table } })
    table.grant(reader, 'dynamodb:PutItem')

    // `cdk deploy` prints these commands, sorted by name.
    const outputs = {
      Step1WriteNote: `aws lambda invoke --function-name ${writer.functionName} --cli-binary-format raw-in-base64-out --payload '{"id":"1","text":"tea"}' response.json`,
      Step2ListEvents: `npx serverless-outbox list --status published --aggregate Note/1 --stack ${this.stackName}`,
      Step3ShowWhatWasRead: `aws dynamodb scan --table-name ${table.tableName}`,
    }
    for (const [name, value] of Object.entries(outputs)) new CfnOutput(this, name, { value })
  }

  #function(id: string, file: string): NodejsFunction {
    const entry = fileURLToPath(new URL(file, import.meta.url))
    // Bundle the SDK, so that you deploy the version that you tested.
    const bundling = {
      bundleAwsSDK: true,
      mainFields: ['module', 'main'],
      minify: true,
      tsconfig: 'tsconfig.json',
    }
    const limits = { memorySize: 256, timeout: Duration.seconds(10) }
    return new NodejsFunction(this, id, { entry, bundling, runtime: Runtime.NODEJS_26_X, ...limits })
  }
}
