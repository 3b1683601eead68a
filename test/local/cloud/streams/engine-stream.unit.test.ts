import { beforeEach, describe, expect, it } from 'vitest'
import { AwsError } from '../../../../local/cloud/core/errors.js'
import { errorResponse } from '../../../../local/cloud/gateway/error-response.js'
import { type GatewayResponse, jsonResponse } from '../../../../local/cloud/gateway/gateway-message.js'
import { itemKey } from '../../../../local/cloud/streams/item-change.js'
import { EngineStream } from '../../../../local/cloud/streams/table-stream.js'
import { FakeEngine } from './fake-engine.js'
import { insert } from './stream-fixture.js'

describe('EngineStream', () => {
  let engine: FakeEngine
  let failure: string | undefined
  let stream: EngineStream

  beforeEach(async () => {
    engine = new FakeEngine()
    failure = undefined
    engine.write(insert('of an earlier stream'))
    stream = new EngineStream(
      {
        forward: async (headers, body): Promise<GatewayResponse> => {
          const request = JSON.parse(body.toString()) as Readonly<Record<string, string>>
          if (headers['x-amz-target']?.includes('GetRecords') === true && failure !== undefined) {
            const error = new AwsError(failure, 'no use')
            failure = undefined
            return errorResponse(error, 'json-1.0', 'dynamodb')
          }
          if (request['ShardIteratorType'] === 'AFTER_SEQUENCE_NUMBER')
            return jsonResponse({ ShardIterator: request['SequenceNumber'] })
          // Like DynamoDB Local, this leaves out the earlier stream's record.
          if (request['ShardIteratorType'] === 'TRIM_HORIZON') return jsonResponse({ ShardIterator: '1' })
          return engine.forward(headers, body)
        },
      },
      'arn',
    )
    await stream.start()
  })

  const read = async (): Promise<string[]> => (await stream.read()).map(({ keys }) => itemKey(keys))
  const key = (pk: string): string => itemKey(insert(pk).keys)

  it('starts at the end, to skip the records of an earlier stream', async () => {
    expect(await read()).toEqual([])
    engine.write(insert('a'))
    expect(await read()).toEqual([key('a')])
    expect(await read()).toEqual([])
  })

  it.each(['TrimmedDataAccessException', 'ExpiredIteratorException'])(
    'misses no record when its first iterator fails with %s',
    async (code) => {
      engine.write(insert('a'))
      failure = code
      expect(await read()).toEqual([key('a')])
    },
  )

  it('continues after the last record when an iterator expires', async () => {
    engine.write(insert('a'))
    await read()
    engine.write(insert('b'))
    failure = 'ExpiredIteratorException'
    expect(await read()).toEqual([key('b')])
  })

  it('resumes at the start of a new shard when its iterator expires before the first record', async () => {
    const [parent, child] = [new FakeEngine(), new FakeEngine()]
    const Shards = [{ ShardId: 'parent' }]
    let open = parent
    const rolledOver = new EngineStream(
      {
        forward: async (headers, body): Promise<GatewayResponse> => {
          const request = JSON.parse(body.toString()) as Readonly<Record<string, string>>
          if (request['ShardIterator'] === undefined) {
            if (request['ShardId'] === undefined) return jsonResponse({ StreamDescription: { Shards } })
            if (request['SequenceNumber'] !== undefined)
              return errorResponse(
                new AwsError('ValidationException', 'not in this shard'),
                'json-1.0',
                'dynamodb',
              )
            open = request['ShardId'] === 'parent' ? parent : child
            return jsonResponse({ ShardIterator: '0' })
          }
          if (failure !== undefined) {
            const error = new AwsError(failure, 'expired')
            failure = undefined
            return errorResponse(error, 'json-1.0', 'dynamodb')
          }
          // A closed shard has no next iterator.
          return open === parent ? jsonResponse({ Records: parent.records }) : child.forward(headers, body)
        },
      },
      'arn',
    )
    await rolledOver.start()
    parent.write(insert('a'))
    Shards.push({ ShardId: 'child' })
    expect(await rolledOver.read()).toMatchObject([{ keys: insert('a').keys }])

    child.write(insert('b'))
    failure = 'ExpiredIteratorException'
    expect(await rolledOver.read()).toMatchObject([{ keys: insert('b').keys }])
  })

  it('drops a write that changed nothing', async () => {
    const { keys } = insert('a')
    const [one, other] = [{ M: { x: { S: '1' }, y: { S: '2' } } }, { M: { y: { S: '2' }, x: { S: '1' } } }]
    engine.write({ eventName: 'MODIFY', keys, newImage: { ...keys, one }, oldImage: { one: other, ...keys } })
    expect(await read()).toEqual([])
  })
})
