import { describe, expect, it } from 'vitest'
import { deploy, logicalIds, oneStack, thing } from './deploy-stacks.js'

describe('a custom resource', () => {
  const custom = (properties: unknown, type = 'Custom::Thing'): unknown => ({
    Type: type,
    Properties: properties,
  })

  it.each(['Custom::Thing', 'AWS::CloudFormation::CustomResource'])(
    'can be referenced if its type is %s',
    async (type) => {
      const { created } = await deploy(
        oneStack({
          Resources: { A: custom({ x: 1 }, type), B: thing({ x: { 'Fn::GetAtt': ['A', 'Arn'] } }) },
        }),
      )
      expect(created).toMatchObject([
        { logicalId: 'A', type, properties: { x: 1 } },
        { properties: { x: 'custom-arn' } },
      ])
    },
  )

  it('is skipped with the reason if it cannot be created', async () => {
    const { created, warnings, registry } = await deploy(
      oneStack({ Resources: { A: custom({ broken: 1 }), B: thing() } }),
    )
    expect(logicalIds(created)).toEqual(['B'])
    expect(warnings[0]).toBe('Skipped Shop/A: it is broken.')
    expect(registry.find('Shop')?.resources.map(({ logicalId }) => logicalId)).toEqual(['B'])
  })
})

describe('a value from SSM', () => {
  const parameters = {
    Size: { Type: 'AWS::SSM::Parameter::Value<String>', Default: '/shop/size' },
    Sizes: { Type: 'AWS::SSM::Parameter::Value<List<String>>', Default: '/shop/size' },
    Unknown: { Type: 'AWS::SSM::Parameter::Value<String>', Default: '/elsewhere' },
  }

  it('resolves to the value of the local SSM parameter', async () => {
    const { created, registry } = await deploy(
      oneStack({
        Parameters: parameters,
        Resources: {
          A: thing({
            x: { Ref: 'Size' },
            list: { Ref: 'Sizes' },
            inline: { 'Fn::Join': ['', ['a-{{resolve:ssm:', '/shop/size:3}}-b']] },
            deep: [{ y: '{{resolve:ssm:/shop/size}}' }],
          }),
        },
      }),
    )
    expect(created[0]?.properties).toEqual({
      x: 'large',
      list: ['large'],
      inline: 'a-large-b',
      deep: [{ y: 'large' }],
    })
    expect(registry.find('Shop')?.description.parameters).toEqual({
      Size: 'large',
      Sizes: 'large',
      Unknown: 'stand-in-elsewhere',
    })
  })
})

describe('StackRegistry', () => {
  it('lists each stack with its resources, in the order of their creation', async () => {
    const { registry } = await deploy({
      ...oneStack({
        Description: 'A shop',
        Resources: {
          Nested: {
            Type: 'AWS::CloudFormation::Stack',
            Metadata: { 'aws:asset:path': 'Nested.json' },
          },
          A: thing(),
        },
        Outputs: { Name: { Value: { Ref: 'A' }, Export: { Name: 'name' } } },
      }),
      files: { 'Nested.json': { Resources: { Inner: thing() } } },
    })
    const [shop, nested] = registry.all()
    expect(shop?.status).toBe('CREATE_COMPLETE')
    expect(shop?.outputs).toMatchObject([{ key: 'Name', value: 'ref-A', exportName: 'name' }])
    expect(shop?.resources.map(({ logicalId }) => logicalId)).toEqual(['Nested', 'A'])
    expect(nested?.resources.map(({ logicalId }) => logicalId)).toEqual(['Inner'])
    expect(nested?.description.parentId).toBe(shop?.description.stackId)
    expect(registry.find(shop?.description.stackId ?? '')).toBe(shop)
    expect(registry.find('Shp')).toBeUndefined()
    const times = shop?.resources.map(({ changedAt }) => changedAt) ?? []
    expect(times).toEqual([...times].sort())
  })
})
