import { CfnOutput, Stack } from 'aws-cdk-lib'
import { ManagedPolicy } from 'aws-cdk-lib/aws-iam'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { EmailSubscription } from 'aws-cdk-lib/aws-sns-subscriptions'
import type { Construct } from 'constructs'
import { TransactionalOutbox } from 'serverless-outbox/cdk'

/** An outbox for writers that another tool deploys. serverless.yml reads its outputs. */
export class OutboxStack extends Stack {
  constructor(scope: Construct, id: string) {
    super(scope, id)
    const topic = new Topic(this, 'AlarmTopic')
    topic.addSubscription(new EmailSubscription('you@example.com'))
    const outbox = new TransactionalOutbox(this, 'Outbox', {
      source: 'notes',
      monitoring: { topic },
    })
    const policy = new ManagedPolicy(this, 'WriterPolicy')
    outbox.grantReadWrite(policy)
    new CfnOutput(this, 'WriterPolicyArn', { value: policy.managedPolicyArn })
    new CfnOutput(this, 'TableName', { value: outbox.table.tableName })
    new CfnOutput(this, 'Source', { value: outbox.source })
  }
}
