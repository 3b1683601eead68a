import { afterEach, expect, it, vi } from 'vitest'
import { runCli } from '../../../test/support/cli/run-cli.js'
import { aggregateArgument, bucketArgument, countArgument, regionArgument } from '../../commands/arguments.js'
import { uuidArgument } from '../../commands/input-text.js'

afterEach(() => vi.unstubAllEnvs())

const UUID = '0192f0c4-7c1e-7a3b-9d7e-0f5a4b2c1d3e'

it.each([
  ['\ufeffUS-EAST-1\r', 'us-east-1', regionArgument],
  ['Local', 'Local', regionArgument],
  [`‘${UUID.toUpperCase()}’,`, UUID, uuidArgument],
  ['s3://my-bucket/', 'my-bucket', bucketArgument],
  ['arn:aws-cn:s3:::my-bucket', 'my-bucket', bucketArgument],
  ['s3://my-bucket/folder', 's3://my-bucket/folder', bucketArgument],
  [' 50\r', 50, countArgument(100)],
])('reads %j as %j', (typed, value, parse) => {
  expect(parse(typed)).toBe(value)
})

it.each([
  [['status', '--endpoint-url', '127.0.0.1:9'], 'starts with http:// or https://'],
  [['status', '--endpoint-url', 'localhost:9'], 'starts with http:// or https://'],
  [['status', '--region', 'us east 1'], 'Expected a Region'],
  [['list', '--limit', '1,000'], 'without separators'],
  [['replay', '--since', '2026-11-30 09:00'], 'no time zone'],
  [['local', '--console-port', '65536'], 'from 0 to 65535'],
])('rejects %j, and says why', async (args, message) => {
  expect(await runCli([...args, '--help'])).toMatchObject({
    code: 2,
    error: expect.stringContaining(message),
  })
})

it.each([
  [['takeover', '--from', 'EU-WEST-1']],
  [['status', '--endpoint-url', '']],
  [['replay', '--from', 'Archive\r']],
  [['local', '--console-port', '0', '--seed', ' 7']],
])('accepts %j', async (args) => {
  expect(await runCli([...args, '--help'])).toMatchObject({ code: 0 })
})

it('rejects an AWS_ENDPOINT_URL without a scheme', async () => {
  vi.stubEnv('AWS_ENDPOINT_URL', '127.0.0.1:9')
  expect(await runCli(['status', '--table', 'table', '--region', 'us-east-1'])).toEqual({
    code: 1,
    out: '',
    error: 'Expected AWS_ENDPOINT_URL to start with http:// or https://, got 127.0.0.1:9\n',
  })
})

it.each([
  ['Order/42', { aggregateType: 'Order', aggregateId: '42' }],
  ['shop%2FOrder/a%2Fb', { aggregateType: 'shop/Order', aggregateId: 'a%2Fb' }],
  ['Order/a/b', { aggregateType: 'Order', aggregateId: 'a/b' }],
])('aggregateArgument parses %s', (text, name) => {
  expect(aggregateArgument(text)).toEqual(name)
})

it.each(['Order', '/42', 'Order/', 'Or#der/1', ''])('aggregateArgument rejects %j', (text) => {
  expect(() => aggregateArgument(text)).toThrow('Expected <Type>/<id>, such as Order/42.')
})

it.each(['0', '-1', '1.5', 'x', '', '11', '1e1'])(
  'countArgument rejects %j as a number from 1 to 10',
  (text) => {
    expect(() => countArgument(10)(text)).toThrow('Expected a whole number from 1 to 10.')
  },
)
