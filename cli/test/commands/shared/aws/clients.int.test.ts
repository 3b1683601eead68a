import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { ListStackResourcesCommand } from '@aws-sdk/client-cloudformation'
import { ListMetricsCommand } from '@aws-sdk/client-cloudwatch'
import { DynamoDBClient, ListTablesCommand } from '@aws-sdk/client-dynamodb'
import { ListEventBusesCommand, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { ListFunctionsCommand } from '@aws-sdk/client-lambda'
import { ListObjectsV2Command } from '@aws-sdk/client-s3'
import { GetQueueAttributesCommand, ListQueuesCommand } from '@aws-sdk/client-sqs'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { timeLimits } from '../../../../../lib/aws/function-clients.js'
import { systemClock } from '../../../../../lib/util/clock.js'
import { errorLine } from '../../../../commands/errors.js'
import { archiveClient } from '../../../../commands/shared/aws/archive.js'
import { type AwsClients, awsClients, awsPlace } from '../../../../commands/shared/aws/clients.js'

const PLACE = { region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } }

afterEach(() => vi.unstubAllEnvs())

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

function clientsAt(endpointUrl?: string): AwsClients {
  const clients = awsClients({ ...PLACE, endpointUrl })
  onTestFinished(clients.close)
  return clients
}

const failureOf = (clients: AwsClients): Promise<unknown> =>
  clients.dynamodb.send(new ListTablesCommand({})).catch((error: unknown) => errorLine(error, {}))

it.each([
  ['AWS_ENDPOINT_URL', 'localhost/bucket/'],
  ['AWS_ENDPOINT_URL_S3', 'localhost/bucket/'],
  ['UNRELATED', 'bucket.s3.us-east-1.amazonaws.com/'],
])('with %s set, the archive is at %s', async (variable, address) => {
  vi.stubEnv('AWS_ENDPOINT_URL', undefined)
  vi.stubEnv(variable, 'http://localhost:9')
  const s3 = archiveClient(clientsAt())
  // The request is never sent.
  vi.spyOn(s3.config.requestHandler, 'handle').mockImplementation(({ hostname, path }) =>
    Promise.reject(new Error(`${hostname}${path}`)),
  )
  await expect(s3.send(new ListObjectsV2Command({ Bucket: 'bucket' }))).rejects.toMatchObject({
    message: address,
  })
})

it('names the endpoint from the environment in an error', async () => {
  const endpoint = await serve((request) => request.socket.destroy())
  vi.stubEnv('AWS_ENDPOINT_URL', endpoint)
  expect(await failureOf(clientsAt())).toContain(`DynamoDB ListTables: No response from ${endpoint} `)
})

it('names the service and the operation in an error', async () => {
  const endpoint = await serve((_, response) =>
    response.writeHead(400).end('{"__type":"Odd","message":"no"}'),
  )
  expect(await failureOf(clientsAt(endpoint))).toBe('DynamoDB ListTables: Odd: no')
})

it('clients of a local cloud ignore the settings that are meant for AWS', async () => {
  vi.stubEnv('AWS_PROFILE', 'does-not-exist')
  vi.stubEnv('AWS_USE_FIPS_ENDPOINT', 'true')
  vi.stubEnv('AWS_USE_DUALSTACK_ENDPOINT', 'true')
  const clients = clientsAt(await serve((_, response) => response.end('{"TableNames":[]}')))
  expect(await clients.dynamodb.send(new ListTablesCommand({}))).toMatchObject({ TableNames: [] })
  // Left to a profile, the mode could be `auto`, which asks the instance metadata service.
  expect(clients.settings).toMatchObject({ defaultsMode: 'standard' })
})

it.each<[string, RequestListener]>([
  ['never begins', () => undefined],
  ['stops halfway', (_, response) => response.writeHead(200).write('{')],
])("the functions' clients give up on a response that %s", async (_, listener) => {
  const client = new DynamoDBClient({
    ...PLACE,
    endpoint: await serve(listener),
    maxAttempts: 1,
    requestHandler: timeLimits(100),
  })
  onTestFinished(() => client.destroy())
  await expect(client.send(new ListTablesCommand({}))).rejects.toMatchObject({ name: 'TimeoutError' })
})

it('every client times out on a service that accepts the connection and never responds', async () => {
  const endpointUrl = await serve(() => undefined)
  const place = { region: 'us-east-1', endpointUrl, credentials: { accessKeyId: 'a', secretAccessKey: 'b' } }
  const limits = { connectionTimeout: 1_000, requestTimeout: 20, socketTimeout: 1_000 }
  const clients = awsClients(place, limits)
  const s3 = archiveClient(clients)
  onTestFinished(() => {
    clients.close()
    s3.destroy()
  })
  const calls = [
    clients.cloudFormation.send(new ListStackResourcesCommand({ StackName: 's' })),
    clients.cloudWatch.send(new ListMetricsCommand({})),
    clients.dynamodb.send(new ListTablesCommand({})),
    clients.events.send(new ListEventBusesCommand({})),
    clients.lambda.send(new ListFunctionsCommand({})),
    clients.sqs.send(new ListQueuesCommand({})),
    clients.caller(),
    s3.send(new ListObjectsV2Command({ Bucket: 'b' })),
  ]
  const lines = (await Promise.allSettled(calls)).map((ended) =>
    ended.status === 'rejected' ? errorLine(ended.reason, { endpointUrl }) : 'responded',
  )
  expect(lines).toEqual(
    calls.map(() => expect.stringContaining(`: No response from ${endpointUrl} (ETIMEDOUT)`)),
  )
  const standard = awsClients(place)
  onTestFinished(standard.close)
  expect(standard.settings.requestHandler).toEqual({
    connectionTimeout: 5_000,
    requestTimeout: 10_000,
    socketTimeout: 10_000,
    throwOnRequestTimeout: true,
  })
})

/** A service that throttles its first calls. The SDK makes one attempt, because its own pauses cannot be skipped. */
async function setUpThrottled(times: number) {
  vi.stubEnv('AWS_MAX_ATTEMPTS', '1')
  const sleep = vi.spyOn(systemClock, 'sleep').mockResolvedValue()
  onTestFinished(() => sleep.mockRestore())
  const seen = { calls: 0 }
  const endpoint = await serve(({ headers }, response) => {
    seen.calls += 1
    if (seen.calls <= times) response.writeHead(429, { 'x-amzn-errortype': 'TooManyRequestsException' })
    // The v2 bus speaks CBOR, in which an empty body is valid.
    response.end('smithy-protocol' in headers ? '' : '{"message":"Rate exceeded"}')
  })
  return { clients: clientsAt(endpoint), seen, sleep }
}

it.each<[string, (clients: AwsClients) => Promise<unknown>]>([
  ['Lambda', ({ lambda }) => lambda.send(new ListFunctionsCommand({}))],
  ['EventBridge', ({ events }) => events.send(new ListEventBusesCommand({}))],
  ['the v2 bus', async ({ customBus }) => (await customBus()).policy('arn:bus')],
])('waits while %s throttles a read', async (_, read) => {
  const { clients, seen, sleep } = await setUpThrottled(4)
  await read(clients)
  expect(seen.calls).toBe(5)
  expect(sleep).toHaveBeenCalledTimes(4)
})

it('gives up on a read that stays throttled, and says why', async () => {
  const { clients } = await setUpThrottled(Number.POSITIVE_INFINITY)
  const line = await clients.lambda.send(new ListFunctionsCommand({})).catch((error) => errorLine(error, {}))
  expect(line).toMatch(/^Lambda ListFunctions: TooManyRequestsException: Rate exceeded/)
})

it('leaves a throttled write to its caller', async () => {
  const { clients, seen } = await setUpThrottled(1)
  await expect(clients.events.send(new PutEventsCommand({ Entries: [] }))).rejects.toThrow('Rate exceeded')
  expect(seen.calls).toBe(1)
})

it.each([
  ['AWS_ENDPOINT_URL', 'endpoint'],
  ['AWS_ENDPOINT_URL_SQS', 'endpoint'],
  ['UNRELATED', 'queue'],
])('with %s set, a call to a queue goes to the host of the %s', async (variable, expected) => {
  const reached: string[] = []
  const serveAs = (name: string): Promise<string> =>
    serve((_, response) => {
      reached.push(name)
      response.end('{}')
    })
  vi.stubEnv('AWS_ENDPOINT_URL', undefined)
  vi.stubEnv(variable, await serveAs('endpoint'))
  const clients = awsClients({ ...(await awsPlace({})), ...PLACE })
  onTestFinished(clients.close)
  await clients.sqs.send(new GetQueueAttributesCommand({ QueueUrl: `${await serveAs('queue')}/1/mails` }))
  expect(reached).toEqual([expected])
})
