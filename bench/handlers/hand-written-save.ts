import { TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { claimAndCall, documents } from './hand-written-claim.js'

export const handler: ReturnType<typeof claimAndCall> = claimAndCall((done, shipment) =>
  documents.send(
    new TransactWriteCommand({
      TransactItems: [
        { Put: { ...done, ConditionExpression: 'attribute_exists(lockedUntil)' } },
        { Put: shipment },
      ],
    }),
  ),
)
