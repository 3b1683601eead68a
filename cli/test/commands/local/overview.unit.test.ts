import { expect, it } from 'vitest'
import { overviewLines } from '../../../commands/local/overview.js'

const EMPTY = {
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
}

it('overviewLines sets the Region for both versions of the AWS CLI, and warns about version 1', () => {
  const lines = overviewLines(EMPTY).join('\n')
  expect(lines).toMatch(/export .* AWS_REGION=eu-west-1 AWS_DEFAULT_REGION=eu-west-1 /)
  expect(lines).toMatch(/Version 1 .*--endpoint-url/)
  expect(lines).toMatch(/Permissions are not checked.*--iam/)
})

it("overviewLines begins with the app's URLs, and suggests no request, because it does not know what they take", () => {
  const lines = overviewLines({
    ...EMPTY,
    queues: { Queue: 'http://127.0.0.1:9/0/queue' },
    functionUrls: { Writer: 'http://127.0.0.1:1/' },
    apis: { Api: 'http://127.0.0.1:2/' },
    outputs: { Shop: { Url: 'http://127.0.0.1:1/' } },
    console: 'http://127.0.0.1:3/',
  })
  expect(lines.slice(0, 8)).toEqual([
    'Function URLs:',
    '  Writer  http://127.0.0.1:1/',
    'APIs:',
    '  Api  http://127.0.0.1:2/',
    'Outputs of Shop:',
    '  Url  http://127.0.0.1:1/',
    'Console: http://127.0.0.1:3/',
    expect.stringMatching(/^Local cloud in eu-west-1/),
  ])
})
