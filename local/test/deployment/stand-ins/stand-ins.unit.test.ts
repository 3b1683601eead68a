import { describe, expect, it } from 'vitest'
import { deploy, logicalIds, oneStack, thing } from '../assembly/set-up.js'

const LOCATION = 'eu-west-1:123456789012'
const attribute = (logicalId: string, name: string): unknown => ({ 'Fn::GetAtt': [logicalId, name] })

const USES_AWS_VALUES = {
  Parameters: {
    Size: { Type: 'AWS::SSM::Parameter::Value<String>', Default: '/elsewhere/size' },
    Stage: { Type: 'String', AllowedValues: ['test', 'live'] },
    Count: { Type: 'Number', MinValue: 3 },
    BootstrapVersion: { Type: 'AWS::SSM::Parameter::Value<String>', Default: '/cdk-bootstrap/x/version' },
  },
  Resources: {
    Users: { Type: 'AWS::Cognito::UserPool' },
    Client: {
      Type: 'AWS::Cognito::UserPoolClient',
      Properties: { Name: attribute('Users', 'ProviderName') },
    },
    Broken: { Type: 'Custom::Thing', Properties: { broken: true } },
    App: thing({
      pool: { Ref: 'Users' },
      custom: attribute('Broken', 'Endpoint'),
      size: { Ref: 'Size' },
      stage: { Ref: 'Stage' },
      count: { Ref: 'Count' },
      imported: { 'Fn::ImportValue': 'Shared:TopicArn' },
      output: { 'Fn::GetStackOutput': { StackName: 'Other', OutputName: 'Url' } },
      secret: `{{resolve:secretsmanager:arn:aws:secretsmanager:${LOCATION}:secret:db:SecretString:password::}}`,
      secure: 'Bearer {{resolve:ssm-secure:/token:2}}',
      lookup: 'dummy-value-for-/shop/currency',
    }),
  },
}

describe('a value that only AWS knows', () => {
  it('gets a stand-in in a plausible shape', async () => {
    const { created } = await deploy(oneStack(USES_AWS_VALUES))
    expect(created[0]?.properties).toEqual({
      pool: 'stand-in-shop-users',
      custom: 'https://stand-in-shop-broken-endpoint.invalid',
      size: 'stand-in-elsewhere-size',
      stage: 'test',
      count: '3',
      imported: `arn:aws:sns:${LOCATION}:stand-in-shared-topicarn`,
      output: 'https://stand-in-other-url.invalid',
      secret: 'stand-in-db-password',
      secure: 'Bearer stand-in-token',
      lookup: 'stand-in-shop-currency',
    })
  })

  it('is listed if a running resource uses it, and can be set by that name', async () => {
    const names = (await deploy(oneStack(USES_AWS_VALUES))).standIns.map(({ name }) => name)
    expect(names).toEqual([
      'Shop/Broken.Endpoint',
      'Shop/Users',
      'import:Shared:TopicArn',
      'output:Other.Url',
      'parameter:Count',
      'parameter:Stage',
      'secret:db:password',
      'ssm:/elsewhere/size',
      'ssm:/shop/currency',
      'ssm:/token',
    ])
    const { created, standIns } = await deploy(
      oneStack(USES_AWS_VALUES),
      undefined,
      Object.fromEntries(names.map((name) => [name, 'mine'])),
    )
    expect(new Set(Object.values(created[0]?.properties ?? {}))).toEqual(new Set(['mine', 'Bearer mine']))
    expect(standIns.map(({ isSet }) => isSet)).not.toContain(false)
  })

  it('becomes an ARN of the service whose actions are granted on it', async () => {
    const company = { 'Fn::ImportValue': 'Company' }
    const { created } = await deploy(
      oneStack({ Resources: { A: thing({ Action: 'events:PutEvents', Resource: company }) } }),
    )
    expect(created[0]?.properties['Resource']).toBe(`arn:aws:events:${LOCATION}:event-bus/stand-in-company`)
  })

  it('can be used as a list of any length', async () => {
    const third = { 'Fn::Select': [2, { 'Fn::Split': [',', { 'Fn::ImportValue': 'Subnets' }] }] }
    const joined = { 'Fn::Join': [',', attribute('Zone', 'NameServers')] }
    const { created } = await deploy(
      oneStack({ Resources: { Zone: { Type: 'AWS::Route53::HostedZone' }, A: thing({ third, joined }) } }),
    )
    expect(created[0]?.properties).toEqual({
      third: 'stand-in-subnets',
      joined: 'stand-in-shop-zone-nameservers',
    })
  })

  it('skips a resource that needs a real value, instead of failing the stack', async () => {
    const { created, warnings } = await deploy(
      oneStack({ Resources: { A: thing({ fail: { 'Fn::ImportValue': 'Size' } }), B: thing() } }),
    )
    expect(logicalIds(created)).toEqual(['B'])
    expect(warnings).toEqual([
      'Skipped Shop/A: it needs a real value in place of a stand-in (it is stand-in-size).',
    ])
  })

  it('causes a warning when a stack imports it from a later stack', async () => {
    const { warnings } = await deploy({
      stacks: {
        Early: { template: { Resources: { A: thing({ x: { 'Fn::ImportValue': 'Name' } }) } } },
        Late: { template: { Outputs: { Name: { Value: 'real', Export: { Name: 'Name' } } } } },
      },
    })
    expect(warnings).toEqual([
      expect.stringMatching(/^'import:Name' .* On AWS that fails, so add a dependency/),
    ])
  })
})

describe('a resource that the local cloud cannot run', () => {
  it('is listed in one short line with the others of its service', async () => {
    const pools = Object.fromEntries(
      ['A', 'B', 'C', 'D'].map((id) => [id, { Type: 'AWS::Cognito::UserPool' }]),
    )
    const { warnings } = await deploy(
      oneStack({ Resources: { ...pools, E: thing({ x: { 'Fn::Cidr': [] } }) } }),
    )
    expect(warnings).toEqual([
      'Skipped Shop/A, Shop/B and 2 more: the local cloud does not run Cognito.',
      'Skipped Shop/E: the local cloud does not support the intrinsic function Fn::Cidr.',
    ])
  })

  it('still fails its stack if it has a reference that AWS would reject', async () => {
    const pool = { Type: 'AWS::Cognito::UserPool', Properties: { x: { Ref: 'Typo' } } }
    await expect(deploy(oneStack({ Resources: { pool } }))).rejects.toThrow(
      "'Typo', which the template does not have",
    )
  })

  it.each([
    ['AWS::SNS::Topic', { TopicName: 'bell' }, `arn:aws:sns:${LOCATION}:bell`, 'TopicName', 'bell'],
    ['AWS::IAM::User', { UserName: 'ann' }, 'ann', 'Arn', 'arn:aws:iam::123456789012:user/ann'],
    [
      'AWS::ResourceGroups::Group',
      { Name: 'shop' },
      'shop',
      'Arn',
      `arn:aws:resource-groups:${LOCATION}:group/shop`,
    ],
    ['AWS::EC2::SecurityGroup', {}, 'stand-in-shop-it', 'GroupId', 'stand-in-shop-it-groupid'],
    [
      'Custom::LogRetention',
      { LogGroupName: '/aws/lambda/x' },
      'stand-in-shop-it',
      'LogGroupName',
      '/aws/lambda/x',
    ],
  ])('causes no warning if only its name is needed: %s', async (Type, Properties, ref, name, value) => {
    const { created, warnings, standIns } = await deploy(
      oneStack({
        Resources: {
          It: { Type, Properties },
          A: thing({ ref: { Ref: 'It' }, value: attribute('It', name) }),
        },
      }),
    )
    expect(created.map(({ properties }) => properties)).toEqual([{ ref, value }])
    expect([warnings, standIns]).toEqual([[], []])
  })
})
