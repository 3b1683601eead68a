const BY_CDK = 'aws-cdk-lib gives it along with the action that is used.'
const LAMBDA_POLLS =
  "Lambda's own poller asks for it: https://docs.aws.amazon.com/lambda/latest/dg/services-sqs-configure.html"
const BY_POWERTOOLS =
  'Powertools reads the record of an event where DynamoDB does not send it along with the failed condition.'
const IN_MEMORY = 'The local cloud keeps the logs of functions in memory, so no function writes one.'
const OWN_INTERFACES =
  "Lambda makes a function's network interfaces in its role's name, and the local cloud has no network."
const BY_CLI = 'The test of two Regions redrives by the CLI; redriven.int.test.ts does by the queue.'
const EVERY_WRITE =
  'grantWrite lets a service write as it needs to; test/local/cloud/iam/writers.int.test.ts tries each.'

/** Grants that no test uses, each with its reason. An entry that is not needed is an error. */
export const JUSTIFIED_GRANTS: Readonly<Record<string, string>> = {
  ...ofHandlers(
    [
      'ec2:AssignPrivateIpAddresses on *',
      'ec2:CreateNetworkInterface on *',
      'ec2:DeleteNetworkInterface on *',
      'ec2:DescribeNetworkInterfaces on *',
      'ec2:DescribeSubnets on *',
      'ec2:UnassignPrivateIpAddresses on *',
    ],
    OWN_INTERFACES,
  ),
  'Outbox/RedriveRole: dynamodb:BatchGetItem on Outbox/Table/Table': BY_CLI,
  'Outbox/RedriveRole: dynamodb:UpdateItem on Outbox/Table/Table': BY_CLI,
  'OrdersApi/ServiceRole: dynamodb:ConditionCheckItem on Outbox/Table': EVERY_WRITE,
  'OrdersApi/ServiceRole: dynamodb:DeleteItem on Outbox/Table': EVERY_WRITE,
  'OrdersApi/ServiceRole: dynamodb:UpdateItem on Outbox/Table': EVERY_WRITE,
  'OrdersApi/ServiceRole: dynamodb:GetItem on Outbox/Table/index/*': BY_CDK,
  'Outbox/RelayRole: logs:CreateLogStream on Outbox/RelayLogs': IN_MEMORY,
  'Outbox/RelayRole: logs:PutLogEvents on Outbox/RelayLogs': IN_MEMORY,
  'Outbox/SweeperRole: logs:CreateLogStream on Outbox/SweeperLogs': IN_MEMORY,
  'Outbox/SweeperRole: logs:PutLogEvents on Outbox/SweeperLogs': IN_MEMORY,
  'Outbox/RedriveRole: logs:CreateLogStream on Outbox/RedriveLogs': IN_MEMORY,
  'Outbox/RedriveRole: logs:PutLogEvents on Outbox/RedriveLogs': IN_MEMORY,
  'Outbox/RedriveRole: sqs:ChangeMessageVisibility on Outbox/RedriveQueue': LAMBDA_POLLS,
  'Notifications/Function/ServiceRole: dynamodb:GetItem on Outbox/Table/Consumer/Inbox': BY_POWERTOOLS,
  'Outbox/Consumer/KeeperRole: logs:CreateLogStream on Outbox/Consumer/KeeperLogs': IN_MEMORY,
  'Outbox/Consumer/KeeperRole: logs:PutLogEvents on Outbox/Consumer/KeeperLogs': IN_MEMORY,
}

/** Justifies the same grants for the relay, the sweeper and the redrive function. */
function ofHandlers(grants: readonly string[], reason: string): Readonly<Record<string, string>> {
  const roles = ['RelayRole', 'SweeperRole', 'RedriveRole']
  return Object.fromEntries(
    roles.flatMap((role) => grants.map((grant) => [`Outbox/${role}: ${grant}`, reason])),
  )
}
