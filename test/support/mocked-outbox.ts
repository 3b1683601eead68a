import {
  type CancellationReason,
  DynamoDBClient,
  TransactionCanceledException,
} from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { type AwsClientStub, mockClient } from 'aws-sdk-client-mock'
import { Outbox } from '../../lib/outbox/outbox.js'
import type { OutboxOptions } from '../../lib/outbox/outbox-options.js'
import type { TransactItem } from '../../lib/outbox/transact-item.js'

export const REGION = 'eu-west-1'

/** Creates a client with fixed credentials, so that it never looks any up. */
export function rawClient(): DynamoDBClient {
  return new DynamoDBClient({
    region: REGION,
    credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
  })
}

export interface OutboxSetup {
  readonly outbox: Outbox
  readonly dynamodb: AwsClientStub<DynamoDBDocumentClient>
  /** How long the outbox waited before each retry, in milliseconds. */
  readonly waits: number[]
  /** The actions of each request that was sent. */
  readonly requests: () => { readonly items: TransactItem[]; readonly token: string | undefined }[]
}

/** Creates an outbox that sends its requests to a mock. Its clock is fixed, and records waits instead of sleeping. */
export function setUpOutbox(options: Partial<OutboxOptions> = {}): OutboxSetup {
  const client = DynamoDBDocumentClient.from(rawClient())
  const dynamodb = mockClient(client)
  dynamodb.on(TransactWriteCommand).resolves({})
  const waits: number[] = []
  const clock = {
    now: () => Date.parse('2026-11-30T12:00:00.000Z'),
    sleep: async (milliseconds: number) => {
      waits.push(milliseconds)
    },
  }
  const outbox = new Outbox({
    tableName: 'orders',
    source: 'shop',
    client,
    clock,
    random: () => 0.5,
    ...options,
  })
  const requests: OutboxSetup['requests'] = () =>
    dynamodb.commandCalls(TransactWriteCommand).map(({ args: [{ input }] }) => ({
      items: input.TransactItems ?? [],
      token: input.ClientRequestToken,
    }))
  return { outbox, dynamodb, waits, requests }
}

/** Creates DynamoDB's error for a cancelled transaction. Pass one reason per action, and `None` if the action was fine. */
export function canceled(...reasons: readonly (CancellationReason | string)[]): TransactionCanceledException {
  const CancellationReasons = reasons.map((reason) =>
    typeof reason === 'string'
      ? { Code: reason, ...(reason === 'None' ? {} : { Message: `why: ${reason}` }) }
      : reason,
  )
  return new TransactionCanceledException({
    message: `Transaction cancelled, please refer cancellation reasons for specific reasons [${CancellationReasons.map(({ Code }) => Code).join(', ')}]`,
    CancellationReasons,
    $metadata: {},
  })
}
