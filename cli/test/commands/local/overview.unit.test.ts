import { expect, it } from 'vitest'
import { overviewLines } from '../../../commands/local/overview.js'

it('overviewLines sets the Region for both versions of the AWS CLI, and warns about version 1', () => {
  const lines = overviewLines({
    endpoint: 'http://127.0.0.1:9',
    region: 'eu-west-1',
    accountId: '0',
    seed: 1,
    credentials: { accessKeyId: 'a', secretAccessKey: 'b' },
    tables: {},
    buses: {},
    queues: {},
    functions: {},
    functionUrls: {},
    apis: {},
    standIns: {},
    outputs: {},
  }).join('\n')
  expect(lines).toMatch(/export .* AWS_REGION=eu-west-1 AWS_DEFAULT_REGION=eu-west-1 /)
  expect(lines).toMatch(/Version 1 .*--endpoint-url/)
  expect(lines).toMatch(/Permissions are not checked.*--iam/)
})
