import type { SQSClient } from '@aws-sdk/client-sqs'
import type { AwsClientStub } from 'aws-sdk-client-mock'
import { afterAll, afterEach, beforeEach, vi } from 'vitest'

/** Makes every SQS call succeed at the start of each test, and restores variables and timers after it. */
export function setUpSqs(sqs: AwsClientStub<SQSClient>): AwsClientStub<SQSClient> {
  beforeEach(() => {
    sqs.reset()
    sqs.onAnyCommand().resolves({})
    vi.stubEnv('AWS_REGION', 'us-east-1')
  })
  afterEach(() => {
    vi.unstubAllEnvs()
    vi.useRealTimers()
  })
  afterAll(() => sqs.restore())
  return sqs
}
