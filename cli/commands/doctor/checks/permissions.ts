import { BatchGetCommand, GetCommand, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { ATTRIBUTE, OWNER_INDEX, PARTITION_PREFIX } from '../../../../lib/store/layout.js'
import { keyAttributes, rowKey } from '../../../../lib/store/row.js'
import { boundaryAdvice, isDenied } from '../../errors.js'
import { ownMetric, readMetrics } from '../../shared/aws/metrics.js'
import { type Answer, type Check, ok, unknown } from '../check.js'
import type { DoctorContext } from '../context.js'

/** Read calls that other commands need and no other check makes. Most of them ask for something that does not exist. */
const READS: Readonly<Record<string, (context: DoctorContext) => Promise<unknown>>> = {
  'dynamodb:Query': ({ clients, outbox }) =>
    clients.documents.send(
      new QueryCommand({
        TableName: outbox.tableName,
        IndexName: OWNER_INDEX,
        KeyConditionExpression: '#shard = :none',
        ExpressionAttributeNames: { '#shard': ATTRIBUTE.shard },
        ExpressionAttributeValues: { ':none': 'none' },
        Limit: 1,
      }),
    ),
  'dynamodb:GetItem': ({ clients, outbox }) =>
    clients.documents.send(new GetCommand({ TableName: outbox.tableName, Key: nowhere(outbox) })),
  'dynamodb:BatchGetItem': ({ clients, outbox }) =>
    clients.documents.send(
      new BatchGetCommand({ RequestItems: { [outbox.tableName]: { Keys: [nowhere(outbox)] } } }),
    ),
  'cloudwatch:GetMetricData': ({ clients, clock }) =>
    readMetrics(clients, { from: clock.now(), to: clock.now() }, { none: ownMetric('none', 'none', 'Sum') }),
  'sts:GetCallerIdentity': ({ clients }) => clients.caller(),
}

export const permissions: Check = {
  name: 'your permissions',
  run: async (context) => {
    const denied: Answer[] = []
    for (const [action, read] of Object.entries(READS))
      try {
        await read(context)
      } catch (error) {
        // The other checks report all other errors.
        if (isDenied(error))
          denied.push(
            unknown(
              `You lack permission for ${action}`,
              boundaryAdvice(String(error)) ?? `add ${action} to your role`,
            ),
          )
      }
    return denied.length > 0 ? denied : ok(`${await context.clients.caller()} has all read permissions`)
  },
}

function nowhere({ keys }: DoctorContext['outbox']): Record<string, string> {
  return keyAttributes(
    rowKey({ aggregateType: PARTITION_PREFIX, aggregateId: '-', eventId: '-' }, keys),
    keys,
  )
}
