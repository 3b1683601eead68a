import { BatchGetCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { effectKey, INBOX_ATTRIBUTE, inboxKey } from '../../../../lib/consumer/inbox/inbox-store.js'
import { repeatsIn } from '../../../commands/recover/repeats.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'
import type { Leftover } from '../../../commands/shared/leftovers/leftover.js'

const keys = { partitionKey: 'pk' }
const inbox = { tableName: 'inbox', keys, ttlAttribute: 'ttl', ttlSeconds: 60 }
const FORMER: Leftover = {
  kind: 'inbox',
  name: 'inbox:Old',
  address: 'Old',
  consumer: 'New',
  stack: 'Shop',
  leftAt: 0,
  inboxes: { former: inbox, current: inbox },
}
const effect = (status: string) => ({
  ...effectKey('Old', 'e1', keys),
  [INBOX_ATTRIBUTE.effectStatus]: status,
})

it.each<[string, boolean, object[] | string]>([
  ['only the former inbox has it', true, [inboxKey('Old', 'e1', keys)]],
  ['its outside effect ended under the former name', true, [effect('COMPLETED')]],
  ['its outside effect only started', false, [effect('INPROGRESS')]],
  [
    'both inboxes have it, as after a rebuild',
    false,
    [inboxKey('Old', 'e1', keys), inboxKey('New', 'e1', keys)],
  ],
  ['no inbox has it', false, []],
  ['the read fails', true, 'ThrottlingException'],
  ['the role may not read', false, 'AccessDeniedException'],
])('if %s, an event stays: %s', async (_, stays, answer) => {
  const clients = awsClients({ region: 'us-east-1' })
  onTestFinished(clients.close)
  const table = mockClient(clients.documents)
  if (typeof answer === 'string') table.rejects({ name: answer })
  else table.on(BatchGetCommand).resolves({ Responses: { inbox: answer } })
  expect((await repeatsIn({ clients, options: {} }, [FORMER], ['e1'])).has('e1')).toBe(stays)
})
