const BY_CDK = 'aws-cdk-lib grants it together with an action that is used.'
const LAMBDA_POLLS =
  "Lambda's poller requires it: https://docs.aws.amazon.com/lambda/latest/dg/services-sqs-configure.html"
const IN_MEMORY = 'The local cloud keeps function logs in memory, so no function calls CloudWatch Logs.'
const NO_NETWORK =
  "Lambda uses the function's role to create network interfaces, and the local cloud has no network."
const BY_CDK_TARGET =
  "The CDK's `SqsQueue` target grants it, when a test adds a rule of its own to a consumer's queue."
const FOR_TABLE_KEY =
  "DynamoDB's guide asks for `kms:GenerateDataKey*`, but the local cloud requires only `kms:GenerateDataKey`."
const EVERY_WRITE = 'grantWrite allows every kind of write, and test/security/writers.int.test.ts tries each.'

/** The roles of the functions that use the outbox's table. */
const TABLE_ROLES = ['RelayRole', 'SweeperRole', 'RedriveRole']

const NETWORK_ACTIONS = [
  'ec2:AssignPrivateIpAddresses',
  'ec2:CreateNetworkInterface',
  'ec2:DeleteNetworkInterface',
  'ec2:DescribeNetworkInterfaces',
  'ec2:DescribeSubnets',
  'ec2:UnassignPrivateIpAddresses',
]

/** Grants that no test uses, each with its reason. An entry that is not needed is an error. */
export const JUSTIFIED_GRANTS: Readonly<Record<string, string>> = {
  ...forEachFunction(
    NETWORK_ACTIONS.map((action) => `${action} on *`),
    NO_NETWORK,
    [...TABLE_ROLES, 'Consumer/KeeperRole'],
  ),
  ...forEachFunction(NETWORK_ACTIONS, NO_NETWORK, ['VerifierRole']),
  ...forEachFunction(['kms:GenerateDataKeyWithoutPlaintext on Key'], FOR_TABLE_KEY, TABLE_ROLES),
  'OrdersApi/ServiceRole: dynamodb:ConditionCheckItem on Outbox/Table': EVERY_WRITE,
  'OrdersApi/ServiceRole: dynamodb:DeleteItem on Outbox/Table': EVERY_WRITE,
  'OrdersApi/ServiceRole: dynamodb:GetItem on Outbox/Table/index/*': BY_CDK,
  'events.amazonaws.com by the policy of Outbox/Consumer/Queue: sqs:GetQueueAttributes on Outbox/Consumer/Queue':
    BY_CDK_TARGET,
  'events.amazonaws.com by the policy of Outbox/Consumer/Queue: sqs:GetQueueUrl on Outbox/Consumer/Queue':
    BY_CDK_TARGET,
  'Outbox/RelayRole: logs:CreateLogStream on Outbox/RelayLogs': IN_MEMORY,
  'Outbox/RelayRole: logs:PutLogEvents on Outbox/RelayLogs': IN_MEMORY,
  'Outbox/SweeperRole: logs:CreateLogStream on Outbox/SweeperLogs': IN_MEMORY,
  'Outbox/SweeperRole: logs:PutLogEvents on Outbox/SweeperLogs': IN_MEMORY,
  'Outbox/RedriveRole: logs:CreateLogStream on Outbox/RedriveLogs': IN_MEMORY,
  'Outbox/RedriveRole: logs:PutLogEvents on Outbox/RedriveLogs': IN_MEMORY,
  'Outbox/VerifierRole: kms:GenerateDataKeyWithoutPlaintext': FOR_TABLE_KEY,
  'Outbox/VerifierRole: s3:GetObject':
    'The check downloads a kept dead letter only if its key is from before format 4, and so names no event.',
  'Outbox/VerifierRole: logs:CreateLogStream': IN_MEMORY,
  'Outbox/VerifierRole: logs:PutLogEvents': IN_MEMORY,
  'Outbox/RedriveRole: sqs:ChangeMessageVisibility on Outbox/RedriveQueue': LAMBDA_POLLS,
  'Notifications/Function/ServiceRole: dynamodb:DeleteItem on Outbox/Table/Consumer/Inbox':
    'Only a delivery that gets no turn of a rate limit deletes its record.',
  'Notifications/Function/ServiceRole: dynamodb:GetItem on Outbox/Table/Consumer/Inbox':
    'The consumer reads its record if DynamoDB does not return it with the failed condition.',
  'Outbox/Consumer/KeeperRole: logs:CreateLogStream on Outbox/Consumer/KeeperLogs': IN_MEMORY,
  'Outbox/Consumer/KeeperRole: logs:PutLogEvents on Outbox/Consumer/KeeperLogs': IN_MEMORY,
}

/** Justifies the same grants for each of these roles. */
function forEachFunction(
  grants: readonly string[],
  reason: string,
  roles: readonly string[],
): Readonly<Record<string, string>> {
  return Object.fromEntries(
    roles.flatMap((role) => grants.map((grant) => [`Outbox/${role}: ${grant}`, reason])),
  )
}
