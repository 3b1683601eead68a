import { BatchGetCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { uuidv7 } from 'uuidv7'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { effectKey, INBOX_ATTRIBUTE, inboxKey } from '../../../../../lib/consumer/inbox/inbox-store.js'
import { UNATTENDED } from '../../../../commands/operation.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../../../commands/shared/aws/find-outbox.js'
import type { Consumer } from '../../../../commands/shared/deployment/consumer.js'
import { createDeployment } from '../../../../commands/shared/deployment/deployment.js'
import type { Leftover } from '../../../../commands/shared/leftovers/leftover.js'
import { repeatsFor, repeatsIn } from '../../../../commands/shared/outcomes/repeats.js'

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
  ttl: 60,
  [INBOX_ATTRIBUTE.effectStatus]: status,
})
const record = (name: string) => ({ ...inboxKey(name, 'e1', keys), ttl: 60, [INBOX_ATTRIBUTE.handledAt]: '' })
const DENIED = Object.assign(new Error(), { name: 'AccessDeniedException' })

function setUp() {
  const clients = awsClients({ region: 'us-east-1' })
  onTestFinished(clients.close)
  const find = repeatsIn(
    { deployment: createDeployment(clients, {} as OutboxResources), options: {} },
    FORMER,
    UNATTENDED,
  )
  return {
    table: mockClient(clients.documents).rejects(DENIED),
    stays: async (eventId = 'e1') => (await find([eventId])).has(eventId),
  }
}

describe.each(['get', 'scan'])('with a role that may %s the former records', (way) => {
  it.each<[string, boolean, object[]]>([
    ['only the former inbox has it', true, [record('Old')]],
    ['its outside effect ended under the former name', true, [effect('COMPLETED')]],
    ['its outside effect only started', false, [effect('INPROGRESS')]],
    ['both inboxes have it, as after a rebuild', false, [record('Old'), record('New')]],
    ['no inbox has it', false, []],
  ])('if %s, an event stays: %s', async (_, expected, Items) => {
    const { table, stays } = setUp()
    table.on(ScanCommand).resolves({ Items })
    table.on(BatchGetCommand).callsFake(async (input) => {
      if (way === 'scan' && JSON.stringify(input).includes('#Old#')) throw DENIED
      return { Responses: { inbox: Items } }
    })
    expect([await stays(), await stays()]).toEqual([expected, expected])
    expect(table.commandCalls(ScanCommand)).toHaveLength(way === 'scan' ? 1 : 0)
  })
})

it('stops and names the grant if the role may read nothing, unless the event is newer than the former inbox', async () => {
  const { stays, table } = setUp()
  expect(await stays(uuidv7())).toBe(false)
  expect(table.calls()).toEqual([])
  await expect(stays()).rejects.toThrow('grantRecover')
})

it('does not take a failed read for an empty inbox', async () => {
  const { table, stays } = setUp()
  table.on(BatchGetCommand).rejects(new Error('Throttled'))
  await expect(stays()).rejects.toThrow('Throttled')
})

describe('the search for a former inbox', () => {
  async function notesOf(stack: string | undefined, name: string): Promise<unknown[]> {
    const clients = awsClients({ region: 'us-east-1' })
    onTestFinished(clients.close)
    mockClient(clients.cloudFormation).rejects({ name })
    const outbox = { stack, environment: {} } as OutboxResources
    const note = vi.fn()
    await repeatsFor(
      { deployment: createDeployment(clients, outbox), options: {} },
      { name: 'New', inbox } as Consumer,
      {
        ...UNATTENDED,
        note,
      },
    )
    return note.mock.calls
  }

  it('fails if it is throttled', async () => {
    await expect(notesOf('Shop', 'Throttling')).rejects.toMatchObject({ name: 'Throttling' })
  })

  it.each([
    ['Shop', 'AccessDenied'],
    ['Shop', 'ValidationError'],
    [undefined, 'Throttling'],
  ])('goes on with a note if the stack is %s and CloudFormation answers %s', async (stack, name) => {
    expect(await notesOf(stack, name)).toHaveLength(1)
  })
})
