import type { Stack } from 'aws-cdk-lib'
import { Annotations as Found, Match } from 'aws-cdk-lib/assertions'
import { AttributeType, StreamViewType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { SubnetType, Vpc } from 'aws-cdk-lib/aws-ec2'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { Key } from 'aws-cdk-lib/aws-kms'
import { EventSourceMapping, StartingPosition } from 'aws-cdk-lib/aws-lambda'
import { OUTBOX_INDEX, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { setUpOutboxStack } from '../support/cdk/outbox-stack.js'

const ENV = { env: { account: '111122223333', region: 'eu-west-1' } }

const RISKS: readonly (readonly [string, (stack: Stack) => TransactionalOutboxProps, RegExp])[] = [
  ['unordered', () => ({ relay: { parallelizationFactor: 2 } }), /in any order/],
  [
    'foreignBus',
    (stack) => ({
      eventBus: EventBus.fromEventBusArn(
        stack,
        'Theirs',
        'arn:aws:events:eu-west-1:444455556666:event-bus/theirs',
      ),
    }),
    /lets the account 111122223333 call/,
  ],
  [
    'importedKey',
    (stack) => ({
      encryptionKey: Key.fromKeyArn(
        stack,
        'Key',
        'arn:aws:kms:eu-west-1:111122223333:key/8f0e3a4e-0000-4000-8000-000000000000',
      ),
    }),
    /must let EventBridge and CloudWatch Logs use it/,
  ],
  [
    'isolatedSubnets',
    (stack) => ({
      vpc: new Vpc(stack, 'Vpc', {
        subnetConfiguration: [{ name: 'inside', subnetType: SubnetType.PRIVATE_ISOLATED }],
      }),
    }),
    /Nothing is delivered without VPC endpoints/,
  ],
]

describe('what may be meant, and should be known, is a warning with its name', () => {
  it.each(RISKS)('%s', (id, props, text) => {
    const { stack, outbox } = setUpOutboxStack(props, ENV)
    const [warning, ...others] = Found.fromStack(stack).findWarning('*', Match.stringLikeRegexp(text.source))
    expect(warning?.id).toBe('/Shop/Outbox')
    expect(warning?.entry.data).toContain(`[ack: serverless-outbox:${id}]`)
    expect(others).toEqual([])
    expect(outbox.node.path).toBe('Shop/Outbox')
  })

  it('none by default, and none for a key of the app', () => {
    for (const props of [{}, (stack: Stack) => ({ encryptionKey: new Key(stack, 'Key') })]) {
      const { stack } = setUpOutboxStack(props, ENV)
      expect(Found.fromStack(stack).findWarning('*', Match.anyValue())).toEqual([])
    }
  })
})

describe('readers of the stream', () => {
  const read = (others: number, replicas: readonly string[] = []) => {
    const { stack, outbox } = setUpOutboxStack(
      (scope) => ({
        table: new TableV2(scope, 'Orders', {
          partitionKey: { name: 'pk', type: AttributeType.STRING },
          sortKey: { name: 'sk', type: AttributeType.STRING },
          timeToLiveAttribute: 'expiresAt',
          dynamoStream: StreamViewType.NEW_AND_OLD_IMAGES,
          globalSecondaryIndexes: [OUTBOX_INDEX],
          replicas: replicas.map((region) => ({ region })),
        }),
      }),
      ENV,
    )
    for (let index = 0; index < others; index += 1)
      new EventSourceMapping(stack, `Other${index}`, {
        target: outbox.redriveFunction,
        eventSourceArn: outbox.table.tableStreamArn ?? '',
        startingPosition: StartingPosition.LATEST,
      })
    return Found.fromStack(stack)
      .findWarning('*', Match.stringLikeRegexp("read the table's stream"))
      .map(({ entry }) => String(entry.data))
  }

  it.each([
    ['the relay and another', 1, []],
    ['the relay alone, on a global table', 0, ['us-east-1']],
  ])('%s are no matter', (_, others, replicas) => {
    expect(read(others, replicas)).toEqual([])
  })

  it.each([
    ['three', 2, []],
    ['two on a global table', 1, ['us-east-1']],
  ])('%s throttle each other: a warning names them', (_, others, replicas) => {
    expect(read(others, replicas).join()).toMatch(/Shop\/Outbox\/RelayMapping, Shop\/Other0.*streamReaders/)
  })
})
