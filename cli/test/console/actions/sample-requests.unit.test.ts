import { CloudFormationClient, DescribeStackResourceCommand } from '@aws-sdk/client-cloudformation'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, vi } from 'vitest'
import type { LocalCloud } from '../../../../local/cloud/index.js'
import { formRequest } from '../../../console/actions/invoke.js'
import { findRequests, RequestSender } from '../../../console/actions/sample-requests.js'

const RESOURCES: Readonly<Record<string, unknown>> = {
  'AWS::Lambda::Url': { logicalId: 'Url', ref: 'arn', attributes: { FunctionUrl: 'http://127.0.0.1:1/' } },
  'AWS::Lambda::Function': { logicalId: 'Writer', ref: 'Notes-Writer', attributes: {} },
}
const cloud = {
  resources: (type: string) => [{ stackName: 'Notes', ...(RESOURCES[type] as object) }],
} as unknown as LocalCloud

const place = { name: 'Place an order', path: '/orders', body: { id: '{uuid}' } }
const write = { name: 'Write a note', payload: { id: '{uuid}', again: '{uuid}' } }
const repeat = { name: 'Repeat it', payload: { id: '{last-uuid}' } }

it('finds the requests that functions and URLs declare, and reports invalid ones', async () => {
  const cloudFormation = new CloudFormationClient({ region: 'us-east-1' })
  const declare = (id: string, requests: unknown): void => {
    const Metadata = JSON.stringify({ 'outbox:requests': requests })
    mocked.on(DescribeStackResourceCommand, { LogicalResourceId: id }).resolves({
      StackResourceDetail: { Metadata } as never,
    })
  }
  const mocked = mockClient(cloudFormation)
  declare('Url', [place, { name: 'Elsewhere', path: '//evil.example/' }])
  declare('Writer', [write, { name: 'Nothing' }])
  const faults: string[] = []
  expect(await findRequests({ cloudFormation }, cloud, (fault) => faults.push(fault))).toEqual([
    { ...place, url: 'http://127.0.0.1:1/' },
    { ...write, functionName: 'Notes-Writer' },
  ])
  expect(faults).toEqual([
    expect.stringContaining(
      'of Url to have a `name` and a `path` that begins with one /, got {"name":"Elsewhere"',
    ),
    expect.stringContaining('of Writer to have a `name` and a `payload`, got {"name":"Nothing"}'),
  ])
})

it('fills in a new UUID for each request, or the previous one for {last-uuid}', async () => {
  const invoke = vi.fn(async (_name: string, _payload: unknown) => ({
    kind: 'success' as const,
    payload: null,
  }))
  const functionName = 'Notes-Writer'
  const others = [
    { ...place, url: 'http://127.0.0.1:1/' },
    { ...write, functionName },
  ]
  const sender = new RequestSender({ invoke, listen: vi.fn(), resources: () => [] }, others)
  await expect(sender.send({ ...repeat, functionName })).rejects.toThrow(
    'Repeat it: this request depends on "Write a note". Send that first.',
  )
  expect(await sender.send({ ...write, functionName })).toBe('Write a note: done.')
  await sender.send({ ...repeat, functionName })
  await sender.send({ ...write, functionName })
  const [first, second, third] = invoke.mock.calls.map(([, payload]) => payload as Record<string, string>)
  expect(first?.['id']).toMatch(/^[0-9a-f-]{36}$/)
  expect(first?.['again']).toBe(first?.['id'])
  expect(second).toEqual({ id: first?.['id'] })
  expect(third?.['id']).not.toBe(first?.['id'])
})

it.each([
  ['short', 'No table', /^Write a note: OutboxError, No table$/],
  ['long', 'x'.repeat(10_000), /x …$/],
])('reports the %s error of a function that rejects a request', async (_, errorMessage, expected) => {
  const invoke = async () => ({ kind: 'function-error', errorType: 'OutboxError', errorMessage }) as const
  const sent = new RequestSender({ invoke, listen: vi.fn(), resources: () => [] }, []).send({
    ...write,
    functionName: 'Notes-Writer',
  })
  await expect(sent).rejects.toThrow(expected)
})

it('builds a request from the form, and explains invalid input', () => {
  const targets = [
    { name: 'Writer', functionName: 'writer' },
    { name: 'Api', url: 'http://127.0.0.1:1/' },
  ]
  expect(formRequest(targets, { target: 0, json: '{"id":1}' })).toEqual({ ...targets[0], payload: { id: 1 } })
  const get = { method: 'GET', path: '/orders' }
  expect(formRequest(targets, { target: 1, ...get, json: '{}' })).toEqual({ ...targets[1], ...get })
  expect(() => formRequest(targets, { target: 0, json: '{' })).toThrow('not valid JSON')
  expect(() => formRequest(targets, { target: 2 })).toThrow('no such function')
  for (const path of ['orders', '//orders', '/\\orders', '/\t/orders'])
    expect(() => formRequest(targets, { target: 1, path, json: '' })).toThrow('begin with one /')
})
