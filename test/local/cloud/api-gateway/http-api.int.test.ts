import { CfnOutput, Duration, type Stack } from 'aws-cdk-lib'
import * as apigateway from 'aws-cdk-lib/aws-apigatewayv2'
import { HttpJwtAuthorizer } from 'aws-cdk-lib/aws-apigatewayv2-authorizers'
import * as integrations from 'aws-cdk-lib/aws-apigatewayv2-integrations'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { overview } from '../../../../lib/cli/local/overview.js'
import type { LocalCloud } from '../../../../local/cloud/index.js'
import { startEnforcedCloud } from '../../../support/cloud/enforced-cloud.js'
import { logLineOf } from '../lambda/lambda-resources.js'
import { call, echoFunction, eventOf, returning, synthesise } from './api-fixture.js'

const ORIGIN = 'https://shop.example'

function shop(stack: Stack): void {
  const echo = echoFunction(stack)
  const proxy = (props = {}) => new integrations.HttpLambdaIntegration('Proxy', echo, props)
  const api = new apigateway.HttpApi(stack, 'Api', {
    corsPreflight: {
      allowOrigins: [ORIGIN],
      allowMethods: [apigateway.CorsHttpMethod.GET],
      allowHeaders: ['Authorization'],
      maxAge: Duration.hours(1),
    },
  })
  const methods = [apigateway.HttpMethod.GET, apigateway.HttpMethod.POST]
  api.addRoutes({ path: '/', methods, integration: proxy() })
  api.addRoutes({ path: '/orders/{id}', methods, integration: proxy() })
  api.addRoutes({
    path: '/old/{proxy+}',
    integration: proxy({ payloadFormatVersion: apigateway.PayloadFormatVersion.VERSION_1_0 }),
  })
  const authorizer = new HttpJwtAuthorizer('Users', ORIGIN, { jwtAudience: ['shop'] })
  api.addRoutes({ path: '/private', integration: proxy(), authorizer })
  const queue = new Queue(stack, 'Queue')
  api.addRoutes({ path: '/queue', integration: new integrations.HttpSqsIntegration('Queue', { queue }) })
  api.addStage('Beta', { stageName: 'beta', stageVariables: { colour: 'blue' } })
  echo.addEnvironment('URL', api.apiEndpoint)

  const catchAll = new apigateway.HttpApi(stack, 'CatchAll', { defaultIntegration: proxy() })
  const sockets = new apigateway.WebSocketApi(stack, 'Sockets')
  new apigateway.WebSocketStage(stack, 'Live', { webSocketApi: sockets, stageName: 'live' })
  new CfnOutput(stack, 'Url', { value: String(api.url) })
  new CfnOutput(stack, 'CatchAllUrl', { value: String(catchAll.url) })
}

let cloud: LocalCloud
let url: string

beforeAll(async () => {
  cloud = await startEnforcedCloud({ assembly: synthesise(shop) })
  url = String(cloud.outputs['Shop']?.['Url'])
})

afterAll(() => cloud.stop())

it("has the same URL in the outputs, in its function's environment and in the overview", async () => {
  expect(url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/$/)
  expect((await eventOf(url))['url']).toBe(url.slice(0, -1))
  expect(Object.values(overview(cloud).apis).sort()).toEqual(
    [url, `${url}beta/`, cloud.outputs['Shop']?.['CatchAllUrl']].sort(),
  )
})

describe('the event', () => {
  it('has payload format 2.0', async () => {
    const event = await eventOf(`${url}orders/a%20b?tag=x&tag=y`, {
      method: 'POST',
      headers: { 'X-Tag': ['one', 'two'], cookie: 'a=1; b=2', 'content-type': 'application/json' },
      body: '{}',
    })
    expect(event).toMatchObject({
      version: '2.0',
      routeKey: 'POST /orders/{id}',
      rawPath: '/orders/a%20b',
      rawQueryString: 'tag=x&tag=y',
      cookies: ['a=1', 'b=2'],
      headers: { 'x-tag': 'one,two' },
      queryStringParameters: { tag: 'x,y' },
      pathParameters: { id: 'a b' },
      requestContext: { routeKey: 'POST /orders/{id}', stage: '$default', http: { method: 'POST' } },
      body: '{}',
      isBase64Encoded: false,
    })
    expect(event).not.toHaveProperty('headers.cookie')
    expect(event).not.toHaveProperty('stageVariables')
  })

  it('has payload format 1.0 where the integration asks for it', async () => {
    const options = { method: 'PUT', headers: { 'X-Tag': ['one', 'two'] }, body: Buffer.from([255, 0]) }
    expect(await eventOf(`${url}old/a/b`, options)).toMatchObject({
      version: '1.0',
      resource: '/old/{proxy+}',
      httpMethod: 'PUT',
      multiValueHeaders: { 'x-tag': ['one', 'two'] },
      pathParameters: { proxy: 'a/b' },
      body: '/wA=',
      isBase64Encoded: true,
    })
  })

  it('of a named stage has the stage in its path', async () => {
    expect(await eventOf(`${url}beta/orders/1`)).toMatchObject({
      rawPath: '/beta/orders/1',
      stageVariables: { colour: 'blue' },
      requestContext: { stage: 'beta' },
    })
  })

  it('of the default route has no path parameters', async () => {
    const event = await eventOf(`${cloud.outputs['Shop']?.['CatchAllUrl']}any/thing`, { method: 'DELETE' })
    expect(event).toMatchObject({ routeKey: '$default', rawPath: '/any/thing' })
    expect(event).not.toHaveProperty('pathParameters')
  })
})

describe('the response', () => {
  it.each([
    [{ id: 1 }, '{"id":1}'],
    ['hello', 'hello'],
  ])('is inferred from %j', async (result, text) => {
    expect(await call(url + returning(result))).toMatchObject({
      status: 200,
      headers: { 'content-type': 'application/json' },
      text,
    })
  })

  it('has cookies and a binary body', async () => {
    const result = { statusCode: 201, cookies: ['a=1', 'b=2'], body: '/wA=', isBase64Encoded: true }
    expect(await call(url + returning(result))).toMatchObject({
      status: 201,
      headers: { 'set-cookie': ['a=1', 'b=2'] },
      bytes: Buffer.from([255, 0]),
    })
  })
})

describe('its own answers', () => {
  it.each([
    ['an unknown path', 'nothing', 404, 'Not Found'],
    ['a slash too many', 'orders/1/', 404, 'Not Found'],
    ['a crash', '?crash=1', 500, 'Internal Server Error'],
    ['a body that is an object', returning({ statusCode: 200, body: {} }), 500, 'Internal Server Error'],
    ['format 1.0 without a status', `old/a${returning({ id: 1 })}`, 500, 'Internal Server Error'],
    ['a queue', 'queue', 501, expect.stringContaining('SQS-SendMessage, not a Lambda proxy')],
  ])('for %s', async (_case, path, expected, message) => {
    const { status, text } = await call(url + path)
    expect([status, JSON.parse(text)]).toEqual([expected, { message }])
  })

  it('when the integration times out', async () => {
    const answer = call(`${url}?wait=50000`)
    await logLineOf(cloud, 'waiting for')
    await cloud.clock.advance('1m')
    expect(await answer).toMatchObject({ status: 503, text: '{"message":"Service Unavailable"}' })
  })
})

describe('CORS', () => {
  const ASKED = {
    origin: ORIGIN,
    'access-control-request-method': 'GET',
    'access-control-request-headers': 'authorization',
  }
  const corsOf = async (path: string, options: object) => {
    const { status, headers } = await call(url + path, options)
    return [
      status,
      Object.fromEntries(Object.entries(headers).filter(([name]) => name.startsWith('access-'))),
    ]
  }

  it('answers a preflight without a route', async () => {
    expect(await corsOf('orders/1', { method: 'OPTIONS', headers: ASKED })).toEqual([
      204,
      {
        'access-control-allow-origin': ORIGIN,
        'access-control-allow-methods': 'GET',
        'access-control-allow-headers': 'authorization',
        'access-control-max-age': '3600',
      },
    ])
  })

  it.each(Object.keys(ASKED))('allows nothing for another %s', async (name) => {
    const headers = { ...ASKED, [name]: 'other' }
    expect(await corsOf('orders/1', { method: 'OPTIONS', headers })).toEqual([204, {}])
  })

  it("replaces the function's own headers", async () => {
    const path = returning({ statusCode: 200, headers: { 'Access-Control-Allow-Origin': '*' } })
    expect(await corsOf(path, { headers: { origin: ORIGIN } })).toEqual([
      200,
      { 'access-control-allow-origin': ORIGIN },
    ])
  })
})

it('skips authorizers and WebSocket APIs with a warning', async () => {
  expect((await call(`${url}private`)).status).toBe(200)
  expect(cloud.warnings().join('\n')).toContain('skips its authorizers')
  expect(cloud.warnings().join('\n')).toContain('it is a WebSocket API')
})
