import { expect, it } from 'vitest'
import { runCliProcess } from '../../../test/support/cli/run-cli.js'

// These run in a separate process, so that the SDK's own lookups produce the errors.
const KEYS = { AWS_ACCESS_KEY_ID: 'any', AWS_SECRET_ACCESS_KEY: 'any' }
const NO_AWS_CONFIG = {
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_CONFIG_FILE: '/nowhere',
  AWS_SHARED_CREDENTIALS_FILE: '/nowhere',
}

it.each<[string, readonly string[], Readonly<Record<string, string>>, RegExp]>([
  [
    'missing credentials',
    ['--region', 'us-east-1', '--endpoint-url', 'http://127.0.0.1:1'],
    NO_AWS_CONFIG,
    /^No credentials were found: [^\n]+\n$/,
  ],
  [
    'a missing Region',
    [],
    { ...KEYS, ...NO_AWS_CONFIG },
    /^No Region is set: use --region, or set AWS_REGION\n$/,
  ],
  [
    'a refused connection',
    ['--region', 'us-east-1', '--endpoint-url', 'http://127.0.0.1:1'],
    KEYS,
    /^CloudFormation ListStackResources: No response from http:\/\/127\.0\.0\.1:1 \(ECONNREFUSED\): [^\n]+\n$/,
  ],
])('the program reports %s in one line', async (_, args, environment, line) => {
  const { code, out, error } = await runCliProcess(['status', '--stack', 'Shop', ...args], environment)
  expect({ code, out }).toEqual({ code: 1, out: '' })
  expect(error).toMatch(line)
})
