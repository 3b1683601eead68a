import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { CliError, errorLine } from '../../commands/errors.js'

function failure(name: string, message: string, code?: string): Error {
  return Object.assign(new Error(message), { name }, code === undefined ? {} : { code })
}

describe('errorLine', () => {
  it.each<[string, unknown, string]>([
    ['a CliError', new CliError('Do this'), 'Do this'],
    [
      'a wrong stack',
      failure('ValidationError', 'Stack with id Shop does not exist'),
      'There is no stack Shop here: check --stack and --region, and the account of your credentials',
    ],
    [
      'a denied call',
      failure('AccessDeniedException', 'User: x is not authorized to perform: a:B on resource: c.'),
      'User: x is not authorized to perform: a:B on resource: c: add the permission to your role',
    ],
    [
      'an expired token',
      failure('ExpiredTokenException', 'The security token included in the request is expired'),
      'Your credentials have expired: sign in again, for example with `aws sso login`',
    ],
    [
      'an expired SSO session',
      failure('CredentialsProviderError', 'The SSO session associated with this profile has expired'),
      'Your credentials have expired: sign in again, for example with `aws sso login`',
    ],
    [
      'an unknown access key',
      failure('UnrecognizedClientException', 'The security token included in the request is invalid.'),
      "AWS rejected your credentials (UnrecognizedClientException): check AWS_PROFILE and this machine's clock",
    ],
    [
      'missing credentials',
      failure('CredentialsProviderError', 'Could not load credentials from any providers'),
      'No credentials were found: sign in, for example with `aws sso login`, or use --profile',
    ],
    ['a broken profile', failure('CredentialsProviderError', 'Detected a cycle'), 'Detected a cycle'],
    ['a missing Region', new Error('Region is missing'), 'No Region is set: use --region, or set AWS_REGION'],
    [
      'a refused connection',
      failure('AggregateError', '', 'ECONNREFUSED'),
      'No response from AWS in eu-west-1 (ECONNREFUSED): check --endpoint-url or AWS_ENDPOINT_URL, --region, your network and HTTPS_PROXY',
    ],
    [
      'a timeout',
      failure('TimeoutError', 'Socket timed out without establishing a connection within 5000 ms'),
      'No response from AWS in eu-west-1 (TimeoutError): check --endpoint-url or AWS_ENDPOINT_URL, --region, your network and HTTPS_PROXY',
    ],
    [
      'a missing resource',
      failure('ResourceNotFoundException', 'Requested resource not found'),
      'ResourceNotFoundException: Requested resource not found. Check --stack and --region',
    ],
    [
      'a certificate that is not trusted',
      failure('Error', 'self-signed certificate', 'DEPTH_ZERO_SELF_SIGNED_CERT'),
      'The certificate is not trusted (DEPTH_ZERO_SELF_SIGNED_CERT): if a proxy or a private CA issued it, set NODE_EXTRA_CA_CERTS to the file with its root certificate',
    ],
    ['any other error', failure('Odd', 'first\n  second'), 'Odd: first second'],
    ['a thrown string', 'thrown\ntext', 'thrown text'],
  ])('explains %s in one line', (_, error, line) => {
    expect(errorLine(error, { stack: 'Shop', region: 'eu-west-1' })).toBe(line)
  })

  it('explains a refused connection differently for --local and --endpoint-url', () => {
    const refused = failure('Error', 'connect ECONNREFUSED 127.0.0.1:1', 'ECONNREFUSED')
    expect(errorLine(refused, { local: true })).toBe(
      'No local cloud runs `cdk.out`: start it with `npx serverless-outbox local`',
    )
    expect(errorLine(refused, { endpointUrl: 'http://127.0.0.1:1' })).toBe(
      'No response from http://127.0.0.1:1 (ECONNREFUSED): check --endpoint-url or AWS_ENDPOINT_URL, --region, your network and HTTPS_PROXY',
    )
  })
})

it("names a consumer's stack that is missing, not the outbox's", () => {
  const error = Object.assign(new Error('Stack with id Post does not exist'), { name: 'ValidationError' })
  expect(errorLine(error, { stack: 'Shop' })).toContain('There is no stack Post here: check its name')
})

it.each([
  ['ExpiredTokenException', 'It is expired', "`aws sso login --profile 'r&d'`"],
  ['InvalidClientTokenId', 'It is invalid', "check the profile 'r&d' and"],
])('names the profile for %s', (name, message, line) => {
  onTestFinished(() => void vi.unstubAllEnvs())
  vi.stubEnv('AWS_PROFILE', 'r&d')
  expect(errorLine(failure(name, message), {})).toContain(line)
})
