import { once } from 'node:events'
import { type IncomingHttpHeaders, type OutgoingHttpHeaders, request } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import type { Construct } from 'constructs'

/** Returns its event, unless the query asks for a specific result, a crash or a delay. */
const ECHO = `
  exports.handler = async (event) => {
    const { result, crash, wait } = event.queryStringParameters ?? {}
    if (crash) throw new Error('crashed')
    if (wait) {
      console.log('waiting for ' + wait)
      await new Promise((resolve) => setTimeout(resolve, Number(wait)))
    }
    if (result) return JSON.parse(result)
    return { statusCode: 200, body: JSON.stringify({ ...event, url: process.env.URL }) }
  }`

export function echoFunction(scope: Construct, id = 'Echo', seconds = 600): LambdaFunction {
  return new LambdaFunction(scope, id, {
    runtime: Runtime.NODEJS_22_X,
    handler: 'index.handler',
    code: Code.fromInline(ECHO),
    timeout: Duration.seconds(seconds),
  })
}

/** Synthesises one stack, `Shop`, and returns the assembly's folder. */
export function synthesise(define: (stack: Stack) => void): string {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  define(new Stack(app, 'Shop'))
  return app.synth().directory
}

export interface CallOptions {
  readonly method?: string
  readonly headers?: OutgoingHttpHeaders
  readonly body?: string | Buffer
}

export interface HttpResponse {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly bytes: Buffer
  readonly text: string
}

/** Unlike `fetch`, this sends a repeated header as several lines, and keeps the case of its name. */
export async function call(url: string, { body, ...options }: CallOptions = {}): Promise<HttpResponse> {
  const [response] = await once(request(url, options).end(body), 'response')
  const bytes = await buffer(response)
  return { status: response.statusCode, headers: response.headers, bytes, text: bytes.toString() }
}

/** Calls the URL, and returns the event that the echo function received. */
export async function receivedEvent(url: string, options?: CallOptions): Promise<Record<string, unknown>> {
  const { status, text } = await call(url, options)
  if (status !== 200) throw new Error(`${status} ${text}`)
  return JSON.parse(text)
}

/** The query that makes the echo function return a value. */
export function queryToReturn(result: unknown): string {
  return `?result=${encodeURIComponent(JSON.stringify(result))}`
}
