import { PutEventsCommand } from '@aws-sdk/client-eventbridgev2'
import { SendMessageBatchCommand, SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import { safeId } from '../../../lib/destination/custom-bus-ids.js'
import { REPLAY_MARK } from '../../../lib/store/layout.js'
import { archived } from '../../../test/support/archive/objects.js'
import { CustomBusApi } from '../../commands/shared/aws/custom-bus.js'
import { customBusTarget, queueTarget, readDeduplicationId } from '../../replay/targets.js'

const eventBusArn = `arn:aws:events:eu-west-1:111122223333:event-busv2/shop/${'a'.repeat(25)}`
const replayId = '01a22e27-a471-73ce-8a3b-03d025c6e7b7'
const EVENT = archived('a', { aggregateId: 'Ærø 1' })
const GROUP = safeId('Order#Ærø 1')

it("customBusTarget gives a replay a separate deduplication ID, and keeps the aggregate's group and order", async () => {
  const api = new CustomBusApi({ region: 'eu-west-1' })
  const target = customBusTarget({ api, eventBusArn, outboxName: 'shop', replayId })
  const stub = mockClient(api.client)
  stub.resolves({ Entries: [{ SuccessCode: 'DEDUPLICATED' }] })
  expect(await target.send([EVENT])).toEqual({ kind: 'answered', entries: [{ kind: 'accepted' }] })
  expect(stub.commandCalls(PutEventsCommand)[0]?.args[0].input.Entries).toMatchObject([
    { SystemMetadata: { DeduplicationId: `a~${replayId}`, EventGroupId: GROUP } },
  ])
  expect([EVENT, archived('b')].map((event) => target.mayJoin(event, [EVENT]))).toEqual([false, true])
})

it.each([
  ['a', []],
  [`a~${replayId}`, [REPLAY_MARK]],
])('queueTarget recovers %s as the subscriber would have delivered it', async (id, resources) => {
  const client = new SQSClient({ region: 'eu-west-1' })
  const stub = mockClient(client)
  stub.resolves({})
  const target = queueTarget({ client, queueUrl: 'url', isFifo: true, maxMessageBytes: 10_000, eventBusArn })
  await target.send([{ ...EVENT, ...readDeduplicationId(id) }])
  const [entry] = stub.commandCalls(SendMessageBatchCommand)[0]?.args[0].input.Entries ?? []
  expect(entry).toMatchObject({ MessageGroupId: GROUP, MessageDeduplicationId: id })
  expect(JSON.parse(entry?.MessageBody ?? '')).toMatchObject({ resources })
})
