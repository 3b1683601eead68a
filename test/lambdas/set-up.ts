import type { Context } from 'aws-lambda'
import { afterEach, beforeEach, vi } from 'vitest'
import { capturedOutput } from '../support/output.js'

interface FunctionSetup {
  /** Everything that the function has printed in this test. */
  readonly output: () => string
  /** The log and metric lines in the output, parsed. */
  readonly lines: () => Record<string, unknown>[]
}

/** Gives each test of the file a cold start: its import of the handler loads the module again, with these variables. */
export function setUpFunction(variables: Readonly<Record<string, string>>): FunctionSetup {
  const output = capturedOutput()
  beforeEach(() => {
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value)
    vi.resetModules()
    vi.useFakeTimers({ toFake: ['Date'] })
  })
  afterEach(() => {
    vi.useRealTimers()
    vi.unstubAllEnvs()
  })
  return {
    output,
    lines: () =>
      output()
        .split('\n')
        .filter((line) => line.startsWith('{'))
        .map((line) => JSON.parse(line)),
  }
}

/** @param remaining the time until the invocation ends, in milliseconds */
export function lambdaContext(functionName: string, remaining: number): Context {
  return {
    functionName,
    awsRequestId: 'request-1',
    invokedFunctionArn: `arn:aws:lambda:eu-west-1:111122223333:function:${functionName}`,
    memoryLimitInMB: '512',
    getRemainingTimeInMillis: () => remaining,
  } as Context
}
