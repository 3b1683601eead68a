import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import type { Answer } from '../../../../commands/doctor/check.js'
import { busPolicy } from '../../../../commands/doctor/checks/bus.js'
import { doctorContextOf } from '../../../../commands/doctor/context.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'

const OUTBOX = {
  name: 'shop',
  tableName: 'table',
  keys: { partitionKey: 'pk' },
  ttlAttribute: 'ttl',
  stack: 'Shop',
  eventBusArn: 'bus',
  sweeperFunctionName: 'sweeper',
  environment: {},
}
const FORGED = 'DenyForgedEventsShopOutbox79FBB8D3'
const TLS = 'DenyUnencryptedShopOutbox79FBB8D3'
const BOTH = { OutboxDenyForgedEvents0BADCAFE: FORGED, OutboxDenyUnencrypted0BADCAFE: `bus|${TLS}` }
const deny = (Sid: string): object => ({ Sid, Effect: 'Deny' })

/** @param guards the stack's policy resources: physical IDs by logical ID */
async function check(
  guards: Readonly<Record<string, string>>,
  Statement: unknown,
): Promise<readonly Answer[]> {
  const clients = awsClients({ region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } })
  onTestFinished(clients.close)
  const StackResourceSummaries = Object.entries({ OutboxSweeper0BADCAFE: 'sweeper', ...guards }).map(
    ([LogicalResourceId, PhysicalResourceId], at) => ({
      LogicalResourceId,
      PhysicalResourceId,
      ResourceType: at === 0 ? 'AWS::Lambda::Function' : 'AWS::Events::EventBusPolicy',
    }),
  )
  mockClient(clients.cloudFormation).callsFake(() => ({ StackResourceSummaries }))
  mockClient(clients.events).resolves(
    Statement === undefined ? {} : { Policy: JSON.stringify({ Statement }) },
  )
  return [await busPolicy.run(await doctorContextOf(clients, OUTBOX))].flat()
}

it.each<[string, unknown, readonly string[]]>([
  ['has vanished', deny(TLS), [FORGED]],
  ['exists only for another outbox', [deny(FORGED), deny('DenyUnencryptedOther00000000')], [TLS]],
  ['no longer denies', [{ Sid: FORGED, Effect: 'Allow' }, deny(TLS)], [FORGED]],
  ['is gone with the whole policy', undefined, [FORGED, TLS]],
])('reports a guard that %s', async (_, statements, missing) => {
  expect(await check(BOTH, statements)).toMatchObject(
    missing.map((sid) => ({ result: 'problem', what: expect.stringContaining(sid) })),
  )
})

it.each<[string, Readonly<Record<string, string>>, unknown]>([
  ['both guards are there', BOTH, [deny(TLS), deny(FORGED)]],
  ['only another outbox of the stack has guards', { OutboxTwoDenyForgedEvents0BADCAFE: FORGED }, undefined],
  [
    'the physical ID does not name the statement',
    { OutboxDenyForgedEvents0BADCAFE: 'opaque' },
    [deny(FORGED)],
  ],
])('finds nothing wrong when %s', async (_, guards, statements) => {
  expect(await check(guards, statements)).toMatchObject([{ result: 'ok' }])
})
