import { DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb'
import { DescribeEventBusCommand, EventBridgeClient } from '@aws-sdk/client-eventbridge'
import { LambdaClient, ListFunctionsCommand } from '@aws-sdk/client-lambda'
import { ListBucketsCommand, S3Client } from '@aws-sdk/client-s3'
import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import type { FaultKind, LocalCloud } from '../../cloud/index.js'
import { startCloud } from '../support/start-cloud.js'
import { QUEUES, TABLE } from '../support/templates.js'
import { NO_RETRIES, publishedDetails, putEvents } from './set-up.js'

type ServiceError = readonly [service: string, name: string, httpStatusCode: number]

function callService(service: string, cloud: LocalCloud, maxAttempts: number): Promise<unknown> {
  const config = { ...cloud.clientConfig, maxAttempts }
  switch (service) {
    case 'dynamodb': {
      const Key = { pk: { S: 'a' }, sk: { S: 'b' } }
      return new DynamoDBClient(config).send(
        new GetItemCommand({ TableName: cloud.physicalId('Table'), Key }),
      )
    }
    case 'events':
      return new EventBridgeClient(config).send(new DescribeEventBusCommand({}))
    case 'sqs': {
      const message = { QueueUrl: cloud.physicalId('Orders'), MessageBody: 'x' }
      return new SQSClient(config).send(new SendMessageCommand(message))
    }
    case 'lambda':
      return new LambdaClient(config).send(new ListFunctionsCommand({}))
    default:
      return new S3Client(config).send(new ListBucketsCommand({}))
  }
}

describe('error faults', () => {
  it.each<[FaultKind & ('throttle' | 'server-error' | 'unavailable'), readonly ServiceError[]]>([
    [
      'throttle',
      [
        ['dynamodb', 'ThrottlingException', 400],
        ['events', 'ThrottlingException', 400],
        ['sqs', 'RequestThrottled', 403],
        ['lambda', 'TooManyRequestsException', 429],
        ['s3', 'SlowDown', 503],
      ],
    ],
    [
      'server-error',
      [
        ['dynamodb', 'InternalServerError', 500],
        ['events', 'InternalException', 500],
        ['sqs', 'InternalFailure', 500],
        ['lambda', 'ServiceException', 500],
        ['s3', 'InternalError', 500],
      ],
    ],
    [
      'unavailable',
      ['dynamodb', 'events', 'sqs', 'lambda', 's3'].map((service) => [service, 'ServiceUnavailable', 503]),
    ],
  ])("%s returns each service's AWS error, and the SDK retries", async (kind, errors) => {
    const cloud = await startCloud({ ...QUEUES, Table: TABLE })
    for (const [service, name, httpStatusCode] of errors) {
      const remove = cloud.faults.inject({ service, kind })
      await expect(callService(service, cloud, 1), service).rejects.toMatchObject({
        name,
        $metadata: { httpStatusCode, attempts: 1 },
      })
      expect(cloud.calls({ service }).at(-1)?.errorCode).toBe(name)
      remove()
      const applied = { kind, service, caller: { kind: 'user', name: 'user' } }
      cloud.faults.inject({ service, kind, times: 1 })
      expect(await callService(service, cloud, 2), service).toMatchObject({
        $metadata: { httpStatusCode: 200, attempts: 2 },
      })
      expect(cloud.faults.applied().slice(-2)).toMatchObject([applied, applied])
    }
  })

  it('error returns the given code and message', async () => {
    const cloud = await startCloud({})
    cloud.faults.inject({ service: 'events', kind: 'error', code: 'AccessDeniedException', message: 'No.' })
    await expect(putEvents(cloud, [1], { maxAttempts: 3 })).rejects.toMatchObject({
      name: 'AccessDeniedException',
      message: 'No.',
      $metadata: { httpStatusCode: 400, attempts: 1 },
    })
  })
})

describe('connection faults', () => {
  it('reset drops the connection before the call takes effect, and the SDK retries', async () => {
    const cloud = await startCloud({})
    const remove = cloud.faults.inject({ service: 'events', kind: 'reset' })
    await expect(putEvents(cloud, [1])).rejects.toMatchObject({ code: 'ECONNRESET' })
    expect(publishedDetails(cloud)).toEqual([])
    remove()
    cloud.faults.inject({ service: 'events', kind: 'reset', times: 1 })
    expect(await putEvents(cloud, [2], { maxAttempts: 2 })).toMatchObject({ $metadata: { attempts: 2 } })
    expect(publishedDetails(cloud)).toEqual(['{"n":2}'])
  })

  it('lost-answer drops the connection after the call takes effect, so a retry repeats the effect', async () => {
    const cloud = await startCloud({})
    cloud.faults.inject({ service: 'events', operation: 'PutEvents', kind: 'lost-answer', times: 1 })
    expect(await putEvents(cloud, [1], { maxAttempts: 2 })).toMatchObject({ $metadata: { attempts: 2 } })
    expect(publishedDetails(cloud)).toEqual(['{"n":1}', '{"n":1}'])
    expect(cloud.calls().map(({ errorCode }) => errorCode)).toEqual(['ConnectionReset', undefined])
  })

  it('time-out holds the call until the client times out, and the call has no effect', async () => {
    const cloud = await startCloud({})
    const remove = cloud.faults.inject({ service: 'events', kind: 'time-out' })
    const requestHandler = { requestTimeout: 100, throwOnRequestTimeout: true }
    await expect(putEvents(cloud, [1], { ...NO_RETRIES, requestHandler })).rejects.toMatchObject({
      name: 'TimeoutError',
    })
    await cloud.quiet()
    expect(publishedDetails(cloud)).toEqual([])
    remove()
    await putEvents(cloud, [2])
    expect(publishedDetails(cloud)).toEqual(['{"n":2}'])
  })

  it('time-out allows the clock to advance, and drops the connection when the outage ends', async () => {
    const cloud = await startCloud({})
    const start = cloud.clock.now()
    cloud.faults.outage('events', { to: '10m', kind: 'time-out' })
    let end: number | undefined
    const dropped = putEvents(cloud, [1]).catch((error: unknown) => {
      end = cloud.clock.now()
      return error
    })
    await cloud.clock.advance('9m')
    expect(end).toBeUndefined()
    await cloud.clock.advance('2m')
    expect(await dropped).toMatchObject({ code: 'ECONNRESET' })
    expect((end ?? 0) - start).toBeGreaterThanOrEqual(600_000)
    expect(publishedDetails(cloud)).toEqual([])
  })

  it('time-out drops the connection when the fault is removed, all faults are cleared, or the cloud stops', async () => {
    const cloud = await startCloud({})
    const holdAndRelease = async (release: () => unknown): Promise<unknown> => {
      const faultApplied = new Promise<void>((resolve) => {
        cloud.listen({ onFault: () => resolve() })
      })
      const response = putEvents(cloud, [1]).catch((error: unknown) => error)
      await faultApplied
      await release()
      return response
    }
    const remove = cloud.faults.inject({ service: 'events', kind: 'time-out' })
    expect(await holdAndRelease(remove)).toMatchObject({ code: 'ECONNRESET' })
    cloud.faults.inject({ service: 'events', kind: 'time-out' })
    expect(await holdAndRelease(() => cloud.faults.clear())).toMatchObject({ code: 'ECONNRESET' })
    cloud.faults.inject({ service: 'events', kind: 'time-out' })
    expect(await holdAndRelease(() => cloud.stop())).toMatchObject({ code: 'ECONNRESET' })
  })

  it('latency delays the call before it reaches the service', async () => {
    const cloud = await startCloud({})
    cloud.faults.inject({ service: 'events', kind: 'latency', latency: '40s' })
    const start = cloud.clock.now()
    let end: number | undefined
    const put = putEvents(cloud, [1]).then(() => {
      end = cloud.clock.now()
    })
    await cloud.clock.advance('39s')
    expect(publishedDetails(cloud)).toEqual([])
    await cloud.clock.advance('1s')
    await put
    expect((end ?? 0) - start).toBeGreaterThanOrEqual(40_000)
    expect(publishedDetails(cloud)).toEqual(['{"n":1}'])
  })
})
