import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { DynamoDBClient, ListTablesCommand } from '@aws-sdk/client-dynamodb'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { useRealTime } from '../../../../test/support/time/test-time.js'
import { CheckRun } from '../../../accept/checks/context.js'
import { Deployment } from '../../../commands/accept/deployment.js'
import { awsTarget } from '../../../commands/accept/target.js'

useRealTime() // an acceptance run polls without a pause

afterEach(() => vi.unstubAllEnvs())

const IDENTITY =
  '<GetCallerIdentityResponse><GetCallerIdentityResult><Account>210987654321</Account></GetCallerIdentityResult></GetCallerIdentityResponse>'

/** An account whose first list of objects or tables stops in the middle of its body. */
async function stallingAccount() {
  const requests: string[] = []
  const server = createServer((request, response) => {
    const isTables = request.headers['x-amz-target'] !== undefined
    const call = isTables ? 'list' : request.method === 'GET' ? 'list' : `${request.method}`
    requests.push(call)
    if (call === 'list' && requests.indexOf(call) === requests.length - 1) response.writeHead(200).write(' ')
    else if (call === 'list') response.end(isTables ? '{"TableNames":[]}' : '<ListBucketResult/>')
    else response.end(call === 'POST' ? IDENTITY : '')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  vi.stubEnv('AWS_ENDPOINT_URL', `http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'a')
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'b')
  const target = await awsTarget({ region: 'us-east-1' }, 500)
  return { requests, target: { ...target, pause: async () => undefined } }
}

it('the clean-up deletes its bucket although a response stalls', async () => {
  const { requests, target } = await stallingAccount()
  const deployment = new Deployment(target)
  await deployment.createAssetBucket('assets')
  expect(await deployment.delete()).toEqual([])
  expect(requests.at(-1)).toBe('DELETE')
})

it('a check retries a call whose response stalls', async () => {
  const { target } = await stallingAccount()
  const run = new CheckRun({ ...target, signal: new AbortController().signal })
  onTestFinished(() => run.close())
  const client = run.context({}).client(DynamoDBClient)
  expect(await client.send(new ListTablesCommand({}))).toMatchObject({ TableNames: [] })
})
