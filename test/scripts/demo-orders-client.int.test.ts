import { Ledger } from 'serverless-outbox/local'
import { expect, it } from 'vitest'
import { startCloud } from '../../local/test/support/start-cloud.js'
import { arnOf } from '../../local/test/support/templates.js'
import { OrdersClient } from '../../scripts/demo/orders-client.js'

async function setUp(handler: string, timeoutSeconds = 30): Promise<OrdersClient> {
  const permission = (more: object) => ({
    Type: 'AWS::Lambda::Permission',
    Properties: { FunctionName: { Ref: 'Orders' }, Principal: '*', ...more },
  })
  const cloud = await startCloud(
    {
      Orders: {
        Type: 'AWS::Lambda::Function',
        Properties: {
          Runtime: 'nodejs26.x',
          Handler: 'index.handler',
          Code: { ZipFile: `exports.handler = ${handler}` },
          Role: 'arn:aws:iam::000000000000:role/orders',
          Timeout: timeoutSeconds,
        },
      },
      Url: { Type: 'AWS::Lambda::Url', Properties: { TargetFunctionArn: arnOf('Orders'), AuthType: 'NONE' } },
      MayCallUrl: permission({ Action: 'lambda:InvokeFunctionUrl', FunctionUrlAuthType: 'NONE' }),
      MayInvoke: permission({ Action: 'lambda:InvokeFunction', InvokedViaFunctionUrl: true }),
      Audit: { Type: 'AWS::SQS::Queue' },
    },
    { outputs: { Url: { Value: { 'Fn::GetAtt': ['Url', 'FunctionUrl'] } } } },
  )
  const ledger = new Ledger(cloud, cloud.physicalId('Audit'))
  return new OrdersClient(cloud, cloud.outputs['Shop']?.['Url'] ?? '', ledger)
}

it("a failed request of the demo shows the function's error for that request", async () => {
  const client = await setUp(
    `async ({ headers }) => { throw new TypeError('no ' + headers['idempotency-key']) }`,
  )
  await Promise.all(
    ['tea', 'milk'].map((key) =>
      expect(client.place(key)).rejects.toThrow(new RegExp(`answered with 502.*TypeError: no ${key}$`, 's')),
    ),
  )
})

it('a failed request of the demo says that the function timed out', async () => {
  const client = await setUp('() => new Promise(() => setInterval(() => {}, 1000))', 1)
  await expect(client.place()).rejects.toThrow(/answered with 502.*timed out after 1.*busy/s)
})

it('a failed request of the demo shows the error that the function has logged', async () => {
  const client = await setUp(
    `async () => { console.error(new Error('no table')); return { statusCode: 500 } }`,
  )
  await expect(client.place()).rejects.toThrow(/answered with 500.*no table/s)
})
