import { CfnOutput, type Stack } from 'aws-cdk-lib'
import * as rest from 'aws-cdk-lib/aws-apigateway'
import * as http from 'aws-cdk-lib/aws-apigatewayv2'
import * as authorizers from 'aws-cdk-lib/aws-apigatewayv2-authorizers'
import { HttpLambdaIntegration } from 'aws-cdk-lib/aws-apigatewayv2-integrations'
import { UserPool } from 'aws-cdk-lib/aws-cognito'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { LocalCloud } from '../../../cloud/index.js'
import { startEnforcedCloud } from '../../support/enforced-cloud.js'
import { call, echoFunction, receivedEvent, synthesise } from './set-up.js'

/** The token is JSON that says what to return or throw. The function adds its own event to the context. */
const GUARD = `
  exports.handler = async (event) => {
    const { error, ...result } = JSON.parse(event.authorizationToken ?? event.headers.authorization)
    if (error) throw new Error(error)
    if (typeof result.context === 'string') return result
    return { ...result, context: { ...result.context, event: JSON.stringify(event) } }
  }`

function defineShop(stack: Stack): void {
  const echo = echoFunction(stack)
  const inline = (id: string, runtime: Runtime, code: string) =>
    new LambdaFunction(stack, id, { runtime, handler: 'index.handler', code: Code.fromInline(code) })
  const handler = inline('Guard', Runtime.NODEJS_22_X, GUARD)
  const python = inline('Python', Runtime.PYTHON_3_13, 'def handler(event, context): pass')

  const restApi = new rest.RestApi(stack, 'Rest')
  const identitySources = [
    rest.IdentitySource.header('Authorization'),
    rest.IdentitySource.queryString('shop'),
  ]
  const unpermitted = new rest.TokenAuthorizer(stack, 'Unpermitted', { handler })
  for (const child of handler.node.children)
    if (child.node.id.includes('Unpermitted')) handler.node.tryRemoveChild(child.node.id)
  for (const [path, authorizer] of Object.entries({
    cognito: new rest.CognitoUserPoolsAuthorizer(stack, 'Users', {
      cognitoUserPools: [new UserPool(stack, 'Pool')],
      identitySource: rest.IdentitySource.header('X-Token'),
    }),
    'token/{id}': new rest.TokenAuthorizer(stack, 'Token', { handler, validationRegex: '\\{.*' }),
    request: new rest.RequestAuthorizer(stack, 'Request', { handler, identitySources }),
    python: new rest.TokenAuthorizer(stack, 'Skipped', { handler: python }),
    unpermitted,
    open: undefined,
  }))
    restApi.root.resourceForPath(path).addMethod('GET', new rest.LambdaIntegration(echo), { authorizer })

  const httpApi = new http.HttpApi(stack, 'Http')
  const route = (path: string, authorizer: http.IHttpRouteAuthorizer, more = {}, format = {}) =>
    httpApi.addRoutes({
      path,
      authorizer,
      integration: new HttpLambdaIntegration('Echo', echo, format),
      ...more,
    })
  const jwt = new authorizers.HttpJwtAuthorizer('Jwt', 'https://issuer.invalid', { jwtAudience: ['shop'] })
  route('/jwt', jwt)
  route('/scoped', jwt, { authorizationScopes: ['read'] })
  route('/old', jwt, {}, { payloadFormatVersion: http.PayloadFormatVersion.VERSION_1_0 })
  const responseTypes = [authorizers.HttpLambdaResponseType.SIMPLE]
  route('/simple', new authorizers.HttpLambdaAuthorizer('Simple', handler, { responseTypes }))
  route('/policy', new authorizers.HttpLambdaAuthorizer('Policy', handler))

  new CfnOutput(stack, 'RestUrl', { value: restApi.url })
  new CfnOutput(stack, 'HttpUrl', { value: String(httpApi.url) })
}

let cloud: LocalCloud

beforeAll(async () => {
  cloud = await startEnforcedCloud({ assembly: synthesise(defineShop), lambdaAuthorizers: true })
})

afterAll(() => cloud.stop())

/** @param route the API and a path, such as `Rest open` */
const urlOf = (route: string): string => {
  const [api, path] = route.split(' ')
  return `${cloud.outputs['Shop']?.[`${api}Url`]}${path}`
}

async function authorizerOf(route: string, headers: Record<string, string>) {
  const { requestContext } = await receivedEvent(urlOf(route), { headers })
  return Object(requestContext).authorizer
}

describe("a token's claims", () => {
  const claims = { sub: 'zoë', exp: 1_467_373_800, admin: true, groups: ['a', 'b'], scope: 'read write' }
  const token = `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.`
  const bearer = { authorization: `Bearer ${token}` }
  const asText = { sub: 'zoë', exp: '1467373800', admin: 'true', groups: '[a b]', scope: 'read write' }

  it.each([
    ['Http jwt', bearer, { jwt: { claims: asText, scopes: null } }],
    ['Http scoped', { authorization: token }, { jwt: { claims: asText, scopes: ['read', 'write'] } }],
    ['Http old', bearer, { claims: asText, scopes: null }],
    [
      'Rest cognito',
      { 'x-token': token },
      { claims: { ...asText, exp: 'Fri Jul 01 11:50:00 UTC 2016', groups: 'a,b' } },
    ],
  ])('reach the handler of %s as text, although the token has expired', async (route, headers, expected) => {
    expect(await authorizerOf(route, headers)).toEqual(expected)
  })

  it.each([
    ['without a token', 'Http jwt', {}],
    ['if the token is in another header than the authorizer reads', 'Rest cognito', bearer],
    ['on a route without an authorizer', 'Rest open', bearer],
  ])('are missing %s, and the request passes', async (_case, route, headers) => {
    expect(await authorizerOf(route, headers)).toBeUndefined()
  })

  it('are missing if the token is not a JWT, with a warning that does not quote it', async () => {
    expect(await authorizerOf('Http jwt', { authorization: 'Bearer se.cr.et' })).toBeUndefined()
    expect(cloud.warnings().at(-1)).toMatch(/^ANY \/jwt of API \w+ got a token that is not a JWT/)
    expect(cloud.warnings().join()).not.toContain('se.cr.et')
  })

  it('are not verified, which the start says for each API', () => {
    expect(cloud.warnings().filter((warning) => warning.startsWith('API '))).toEqual(
      Array(2).fill(
        expect.stringMatching(/skips its JWT and Cognito authorizers .* their routes .* unverified/),
      ),
    )
  })
})

describe('a Lambda authorizer', () => {
  const ALLOW = { Effect: 'Allow', Action: 'execute-api:Invoke', Resource: '*' }
  const policy = (...Statement: object[]) => ({ principalId: 'ada', policyDocument: { Statement } })
  const answering = (result: object) => ({ authorization: JSON.stringify(result) })
  const arnOf = (api: string, rest: string): string =>
    `arn:aws:execute-api:us-east-1:000000000000:${cloud.physicalId(`Shop/${api}`)}/${rest}`

  it('gets the token, and its context reaches the handler of a REST API as text', async () => {
    const methodArn = arnOf('Rest', 'prod/GET/token/7')
    const headers = answering({ ...policy({ ...ALLOW, Resource: [methodArn] }), context: { level: 3 } })
    const { event, ...others } = await authorizerOf('Rest token/7', headers)
    expect(others).toEqual({ principalId: 'ada', level: '3', integrationLatency: expect.any(Number) })
    expect(JSON.parse(event)).toEqual({ type: 'TOKEN', authorizationToken: headers.authorization, methodArn })
  })

  it.each([
    ['Rest request?shop=1', () => ({ methodArn: arnOf('Rest', 'prod/GET/request'), httpMethod: 'GET' })],
    ['Http policy?shop=1', () => ({ methodArn: arnOf('Http', '$default/GET/policy'), version: '1.0' })],
    ['Http simple?shop=1', () => ({ routeArn: arnOf('Http', '$default/GET/simple'), version: '2.0' })],
  ])('gets the request to %s, without its body', async (route, expected) => {
    const authorizer = await authorizerOf(route, answering({ ...policy(ALLOW), isAuthorized: true }))
    const event = JSON.parse((authorizer.lambda ?? authorizer).event)
    expect(event).toMatchObject({ type: 'REQUEST', queryStringParameters: { shop: '1' }, ...expected() })
    expect(event).not.toHaveProperty('body')
  })

  it('passes its context to the handler of an HTTP API unchanged', async () => {
    const context = { level: 3, roles: ['a'] }
    expect(await authorizerOf('Http simple', answering({ isAuthorized: true, context }))).toEqual({
      lambda: { ...context, event: expect.any(String) },
    })
  })

  const denyAll = { ...ALLOW, Effect: 'Deny' }
  it.each([
    ['has no token', 'Rest token/7', {}, 401],
    ['has no token', 'Http simple', {}, 401],
    ['lacks one of the identity sources', 'Rest request', answering(policy(ALLOW)), 401],
    ['has a token that fails the validation', 'Rest token/7', { authorization: 'text' }, 401],
    ['makes it throw Unauthorized', 'Rest token/7', answering({ error: 'Unauthorized' }), 401],
    ['makes it throw', 'Rest token/7', answering({ error: 'crashed' }), 500],
    ['is not authorized', 'Http simple', answering({ isAuthorized: false }), 403],
    ['is allowed and denied', 'Rest token/7', answering(policy(ALLOW, denyAll)), 403],
    ['is allowed another path', 'Http policy', answering(policy({ ...ALLOW, Resource: '*/GET/x' })), 403],
    ['is allowed another action', 'Http policy', answering(policy({ ...ALLOW, Action: 's3:*' })), 403],
    ['gets no policy', 'Http policy', answering({ isAuthorized: true }), 500],
    ['gets no principal', 'Rest token/7', answering({ policyDocument: { Statement: [ALLOW] } }), 500],
    ['gets text as its context', 'Http policy', answering({ ...policy(ALLOW), context: 'a' }), 500],
    ['gets text as its context', 'Http simple', answering({ isAuthorized: true, context: 'a' }), 500],
    ['gets no verdict', 'Http simple', answering(policy(ALLOW)), 500],
    ['gets a list in its context', 'Rest token/7', answering({ ...policy(ALLOW), context: { a: [] } }), 500],
    ['gets a condition', 'Rest token/7', answering(policy({ ...ALLOW, Condition: {} })), 501],
    ['needs a skipped function', 'Rest python', answering(policy(ALLOW)), 501],
    ['needs a missing permission', 'Rest unpermitted', answering(policy(ALLOW)), 500],
  ])('stops a request that %s: %s', async (_case, route, headers, status) => {
    const before = cloud.invocations('Shop/Echo').length
    expect((await call(urlOf(route), { headers })).status).toBe(status)
    expect(cloud.invocations('Shop/Echo')).toHaveLength(before)
  })
})
