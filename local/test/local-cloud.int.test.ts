import { EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { describe, expect, it } from 'vitest'
import { startCloud, startStacks } from './support/start-cloud.js'
import { arnOf, QUEUES } from './support/templates.js'

describe('looking up a resource', () => {
  const resources = {
    ...QUEUES,
    Named: { Type: 'AWS::SQS::Queue', Metadata: { 'aws:cdk:path': 'Shop/Mail/Queue/Resource' } },
  }

  it('works by logical ID, stack and logical ID, construct path and physical ID', async () => {
    const cloud = await startCloud(resources)
    const url = cloud.physicalId('Named')
    for (const name of ['Shop/Named', 'Shop/Mail/Queue', 'Shop/Mail/Queue/Resource', url]) {
      expect(cloud.physicalId(name)).toBe(url)
    }
  })

  it('lists the existing names when a resource or attribute is unknown', async () => {
    const cloud = await startCloud(resources)
    expect(() => cloud.physicalId('Nope')).toThrow(
      "There is no resource 'Nope' in the local cloud. It has: DeadLetters, Orders, Shop/Mail/Queue/Resource.",
    )
    expect(() => cloud.attribute('Named', 'Colour')).toThrow(
      "'Named' has no attribute 'Colour'. It has: Arn, QueueName, QueueUrl.",
    )
  })

  it('needs the stack name when two stacks have the same logical ID', async () => {
    const template = { Resources: QUEUES }
    const cloud = await startStacks({ stacks: { One: { template }, Two: { template } } })
    expect(() => cloud.physicalId('Orders')).toThrow(
      "Several resources match 'Orders': One/Orders, Two/Orders.",
    )
    expect(cloud.physicalId('One/Orders')).not.toBe(cloud.physicalId('Two/Orders'))
  })
})

describe('the local cloud', () => {
  it('exposes the outputs of its stacks', async () => {
    const outputs = { Url: { Value: { Ref: 'Orders' } } }
    const cloud = await startCloud(QUEUES, { outputs })
    expect(cloud.outputs).toEqual({ Shop: { Url: cloud.physicalId('Orders') } })
  })

  it('runs in the account and Region of its stacks', async () => {
    const template = { Resources: QUEUES }
    const cloud = await startStacks({
      stacks: { Shop: { template, environment: 'aws://123456789012/eu-west-1' } },
    })
    expect([cloud.accountId, cloud.region]).toEqual(['123456789012', 'eu-west-1'])
    expect(cloud.attribute('Orders', 'Arn')).toMatch(/^arn:aws:sqs:eu-west-1:123456789012:/)
    expect(cloud.warnings()).toEqual([])
  })

  it('lists skipped resources in one line per service', async () => {
    const lines: string[] = []
    const alien = { Type: 'AWS::Alien::Thing' }
    const cloud = await startCloud(
      { One: alien, Two: alien, Three: { Type: 'AWS::Other::Thing' } },
      { log: (line) => lines.push(line) },
    )
    expect(cloud.warnings()).toEqual([
      'Skipped Shop/One, Shop/Two: the local cloud does not run Alien.',
      'Skipped Shop/Three: the local cloud does not run Other.',
    ])
    expect(lines).toEqual(cloud.warnings().map((warning) => `warning  ${warning}`))
  })

  it("attaches a policy's statements to its roles", async () => {
    const statement = { Effect: 'Allow', Action: 'events:PutEvents', Resource: '*' }
    const cloud = await startCloud({
      Role: { Type: 'AWS::IAM::Role', Properties: { AssumeRolePolicyDocument: {} } },
      Policy: {
        Type: 'AWS::IAM::Policy',
        Properties: {
          PolicyName: 'p',
          Roles: [{ Ref: 'Role' }],
          PolicyDocument: {
            Statement: [statement, { ...statement, Resource: arnOf('Role') }],
          },
        },
      },
    })
    const arn = cloud.attribute('Role', 'Arn')
    expect(arn).toBe(`arn:aws:iam::000000000000:role/${cloud.physicalId('Role')}`)
    expect(cloud.policies.statementsOfRole(arn)).toEqual([statement, { ...statement, Resource: arn }])
  })

  it('stops even though clients keep connections open, and can be stopped twice', async () => {
    const cloud = await startCloud({})
    await new EventBridgeClient(cloud.clientConfig).send(
      new PutEventsCommand({ Entries: [{ Source: 'shop', DetailType: 'OrderPaid', Detail: '{}' }] }),
    )
    await Promise.all([cloud.stop(), cloud.stop()])
    await expect(fetch(cloud.endpoint)).rejects.toThrow()
  })
})
