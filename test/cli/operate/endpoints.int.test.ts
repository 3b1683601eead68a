import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { DynamoDBClient, ListTablesCommand } from '@aws-sdk/client-dynamodb'
import { ListObjectsV2Command } from '@aws-sdk/client-s3'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { timeLimits } from '../../../lib/aws/function-clients.js'
import { archiveClient } from '../../../lib/cli/archive/archive.js'
import { type AwsClients, awsClients } from '../../../lib/cli/aws/clients.js'
import { errorLine } from '../../../lib/cli/errors.js'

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
