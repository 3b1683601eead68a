import type { Stack } from 'aws-cdk-lib'
import { Annotations, Match } from 'aws-cdk-lib/assertions'
import { WebFunction, WebFunctionAuthType, WebFunctionCode, WebFunctionRuntime } from 'aws-cdk-lib/aws-lambda'
import { Bucket } from 'aws-cdk-lib/aws-s3'
import { describe, expect, it } from 'vitest'
import { setUpOutboxStack, warningsOf } from '../../support/cdk/outbox-stack.js'

function webFunction(stack: Stack, environment: Record<string, string> = {}): WebFunction {
  return new WebFunction(stack, 'Api', {
    code: WebFunctionCode.fromBucket(Bucket.fromBucketName(stack, 'Code', 'shop-code'), 'api.zip'),
    runtime: WebFunctionRuntime.NODEJS_26_X,
    defaultEndpointAuth: WebFunctionAuthType.IAM_AUTH,
    environment,
  })
}

const notesOf = (stack: Stack) =>
  Annotations.fromStack(stack)
    .findInfo('*', Match.stringLikeRegexp('writerEnvironment'))
    .map(({ id }) => id)

describe('a web function as a writer', () => {
  it.each(['grantWrite', 'grantReadWrite'] as const)(
    'gets a note from %s if it lacks the variables',
    (grant) => {
      const { stack, outbox } = setUpOutboxStack()
      outbox[grant](webFunction(stack, { PORT: '3000' }))
      expect(notesOf(stack)).toEqual(['/Shop/Api'])
      expect(warningsOf(stack)).toEqual([])
    },
  )

  it('gets no note if it has `writerEnvironment`', () => {
    const { stack, outbox } = setUpOutboxStack()
    outbox.grantWrite(webFunction(stack, outbox.writerEnvironment))
    expect(notesOf(stack)).toEqual([])
  })

  it('gets no note if an override adds the variables after the grant', () => {
    const { stack, outbox } = setUpOutboxStack()
    const api = webFunction(stack)
    outbox.grantWrite(api)
    api.resourceRevision.addPropertyOverride('ServiceConfig.EnvironmentVariables', outbox.writerEnvironment)
    expect(notesOf(stack)).toEqual([])
  })
})
