import { Readable } from 'node:stream'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import type { Context } from 'aws-lambda'
import { handler as sweep } from '../../lambdas/sweeper.js'
import { systemClock } from '../../lib/util/clock.js'
import { LambdaClock } from '../drain/lambda-clock.js'

// The real sweeper, on a clock that simulates its share of a processor and the latency of its calls.

/** The default `sweeper.timeout`. All times are milliseconds. */
const TIMEOUT = 55_000
const REAL_TIMEOUT = 900_000
const CALL_TIME = 20
const UPLOAD_TIME = 40
const UPLOAD_BYTES_PER_MILLISECOND = 30_000

const clock = new LambdaClock(Number(process.env['AWS_LAMBDA_FUNCTION_MEMORY_SIZE']), () => {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000
})
Object.assign(systemClock, { now: clock.now, sleep: clock.sleep })

interface HttpHandler {
  handle(request: {
    readonly method: string
    readonly headers: Readonly<Record<string, string>>
  }): Promise<{ readonly response: { body: Readable } }>
}

// All of the SDK's clients send their requests through this one class. Their timeouts run on the real clock, where a
// stub on a busy machine can exceed them. So an instance without timeouts makes every call.
const { requestHandler } = new DynamoDBClient({ requestHandler: { socketTimeout: 0 } }).config
const http = Object.getPrototypeOf(requestHandler) as HttpHandler
const send = http.handle.bind(requestHandler)
http.handle = (request) => {
  const bytes = Number(request.headers['content-length'])
  const latency = request.method === 'PUT' ? UPLOAD_TIME + bytes / UPLOAD_BYTES_PER_MILLISECOND : CALL_TIME
  const call = send(request).then(async ({ response }) => {
    // Receive the whole body now. Otherwise the clock could jump ahead while the SDK waits for the rest.
    response.body = Readable.from(await response.body.toArray())
    return { response }
  })
  return clock.settleAfter(latency, call)
}

export function handler(event: unknown, context: Context): Promise<void> {
  const end = clock.now() + TIMEOUT
  // Middy asks first, and sets a real timer. On a busy machine, a simulated minute can take longer than a real one.
  const firstAnswer = [REAL_TIMEOUT]
  const getRemainingTimeInMillis = (): number => firstAnswer.pop() ?? end - clock.now()
  return sweep(event, { ...context, getRemainingTimeInMillis })
}
