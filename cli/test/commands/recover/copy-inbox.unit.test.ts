import { PutCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { INBOX_ATTRIBUTE } from '../../../../lib/consumer/inbox/inbox-store.js'
import { RECOVERED_INBOX_ATTRIBUTES } from '../../../../lib/store/layout.js'
import { copyInbox } from '../../../commands/recover/copy-inbox.js'
import { Tally } from '../../../commands/recover/tally.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'

const inboxes = {
  former: { tableName: 'own', keys: { partitionKey: 'pk' }, ttlAttribute: 'expiresAt', ttlSeconds: 60 },
  current: {
    tableName: 'shared',
    keys: { partitionKey: 'PK', sortKey: 'SK' },
    ttlAttribute: 'ttl',
    ttlSeconds: 60,
  },
}

/** Returns the writes. */
async function copy(Items: Record<string, unknown>[], isInterrupted = false) {
  const clients = awsClients({ region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } })
  onTestFinished(clients.close)
  const table = mockClient(clients.documents)
  table.on(ScanCommand).resolves({ Items }).on(PutCommand).resolves({})
  await copyInbox({
    clients,
    leftover: {
      kind: 'inbox',
      name: 'inbox:own/Old',
      address: 'Old',
      stack: 'Shop',
      leftAt: 0,
      consumer: 'New',
      inboxes,
    },
    now: 0,
    tally: new Tally(),
    isInterrupted: () => isInterrupted,
  })
  return table.commandCalls(PutCommand).map(({ args }) => args[0].input)
}

it("copies records and positions into the other table's layout, and then records that it is done", async () => {
  const written = await copy([
    { pk: 'INBOX#Old#e1', obHandledAt: 'then', expiresAt: 5 },
    { pk: 'INBOX#Old#outside#e2', obInboxStatus: 'COMPLETED', expiresAt: 6 },
    { pk: 'INBOX#Old#outside#e3', obInboxStatus: 'INPROGRESS', obInProgressUntil: 30 },
    { pk: 'INBOX#Old#HELD#hash#2.0', expiresAt: 7 },
    { pk: 'INBOX-ORDER#Old#Order#42', obVersion: 1, obIndex: 0 },
  ])
  expect(written.map(({ Item }) => Item)).toEqual([
    { PK: 'INBOX#New#e1', SK: 'INBOX', obHandledAt: 'then', ttl: 5 },
    { PK: 'INBOX#New#outside#e2', SK: 'INBOX', obInboxStatus: 'COMPLETED', ttl: 6 },
    {
      PK: 'INBOX#New#outside#e3',
      SK: 'INBOX',
      obInboxStatus: 'INPROGRESS',
      obInProgressUntil: 0,
      obFirstTriedAt: 30,
    },
    { PK: 'INBOX-ORDER#New#Order#42', SK: 'ORDER', obVersion: 1, obIndex: 0 },
    expect.objectContaining({ PK: 'INBOX#New#RECOVERED#inbox:own/Old#0', ttl: 60 }),
  ])
})

it("lets a finished effect replace only a failed try's record, so that the retry does not repeat it", async () => {
  const [effect] = await copy([{ pk: 'INBOX#Old#outside#e2', obInboxStatus: 'COMPLETED' }])
  expect(effect).toMatchObject({
    ConditionExpression: 'attribute_not_exists(#key) OR #until = :failed',
    ExpressionAttributeNames: { '#until': 'obInProgressUntil' },
    ExpressionAttributeValues: { ':failed': 0 },
  })
})

it('does not record that it is done if it was interrupted', async () => {
  expect(await copy([{ pk: 'INBOX#Old#e1', obHandledAt: 'then' }], true)).toEqual([])
})

it("reads every attribute of an inbox's records and positions", () => {
  expect(RECOVERED_INBOX_ATTRIBUTES).toEqual(expect.arrayContaining(Object.values(INBOX_ATTRIBUTE)))
})
