import { devNull } from 'node:os'
import { DynamoDB } from '@aws-sdk/client-dynamodb'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { LocalCloud, loadIamSimulator } from '../cloud/index.js'
import { workloadResources } from './support/workload-template.js'
import { writeAssembly } from './support/write-assembly.js'

const NESTED = {
  Resources: {
    Task: {
      Type: 'AWS::ECS::TaskDefinition',
      Properties: { ContainerDefinitions: [{ Name: 'job', Environment: [{ Name: 'PORT', Value: 80 }] }] },
    },
    Image: {
      Type: 'AWS::Lambda::Function',
      Metadata: { 'aws:cdk:path': 'Shop/Jobs/Image/Resource' },
      Properties: {
        PackageType: 'Image',
        Code: { ImageUri: 'shop' },
        Environment: { Variables: { PORT: '81' } },
      },
    },
  },
}

describe('cloud.environmentOf', () => {
  let cloud: LocalCloud
  beforeAll(async () => {
    const Resources = {
      ...workloadResources({
        CURRENCY: '{{resolve:ssm:/shop/currency}}',
        QUEUE_URL: 'https://sqs.eu-west-1.amazonaws.com/111122223333/imported',
      }),
      Jobs: {
        Type: 'AWS::CloudFormation::Stack',
        Metadata: { 'aws:asset:path': 'jobs.json' },
        Properties: { TemplateURL: 'jobs.json' },
      },
    }
    const assembly = await writeAssembly({
      stacks: { Shop: { template: { Resources } } },
      files: { 'jobs.json': NESTED },
    })
    cloud = await LocalCloud.start({
      assembly: assembly.directory,
      authoriser: await loadIamSimulator(),
      standIns: { 'ssm:/shop/currency': 'EUR' },
    })
    return assembly.remove
  })
  afterAll(() => cloud.stop())

  it("returns a function's variables and keys, and none of Lambda's own", async () => {
    const { credentials } = await cloud.clientConfigAs('Shop/Reader')
    expect(cloud.environmentOf('Shop/Reader')).toEqual({
      OUTBOX_TABLE_NAME: cloud.physicalId('Table'),
      AWS_ENDPOINT_URL: cloud.endpoint,
      AWS_REGION: cloud.region,
      AWS_DEFAULT_REGION: cloud.region,
      AWS_ACCESS_KEY_ID: credentials.accessKeyId,
      AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
      AWS_CONFIG_FILE: devNull,
      AWS_SHARED_CREDENTIALS_FILE: devNull,
      AWS_EC2_METADATA_DISABLED: 'true',
    })
    expect(await cloud.invoke('Shop/Reader', {})).toMatchObject({ payload: 'ran' })
  })

  it("points a container's variables at stand-ins and at the local copy of an imported queue", () => {
    expect(cloud.environmentOf('Shop/Task/web')).toMatchObject({
      CURRENCY: 'EUR',
      QUEUE_URL: cloud.physicalId('imported'),
    })
    expect(cloud.standIns().map(({ name }) => name)).toEqual(['ssm:/shop/currency'])
    expect(cloud.environmentOf('Shop/Task/proxy')).not.toHaveProperty('CURRENCY')
  })

  it('finds a container and a skipped function in a nested stack', () => {
    expect(cloud.environmentOf('Shop/Jobs/Task/job')).toMatchObject({ PORT: '80' })
    expect(cloud.environmentOf('Shop/Jobs/Image')).toMatchObject({ PORT: '81' })
  })

  it.each([
    ['Shop/Task/web', ['denied', 'allowed']],
    ['Shop/Reader', ['allowed', 'denied']],
    ['Shop/Jobs/Task/job', ['denied', 'denied']],
  ])('gives %s only the permissions of its role', async (path, expected) => {
    const { AWS_ACCESS_KEY_ID: accessKeyId = '', AWS_SECRET_ACCESS_KEY: secretAccessKey = '' } =
      cloud.environmentOf(path)
    const client = new DynamoDB({ ...cloud.clientConfig, credentials: { accessKeyId, secretAccessKey } })
    const item = { TableName: cloud.physicalId('Table'), Key: { pk: { S: 'a' }, sk: { S: 'a' } } }
    const outcomes = [client.getItem(item), client.updateItem(item)].map((call) =>
      call.then(
        () => 'allowed',
        (error) => (error.name === 'AccessDeniedException' ? 'denied' : error),
      ),
    )
    expect(await Promise.all(outcomes)).toEqual(expected)
  })

  it('lists the candidates for an unknown path, with the closest first', () => {
    expect(() => cloud.environmentOf('Shop/Task/webb')).toThrow(
      /no function or ECS container 'Shop\/Task\/webb' .* It has: Shop\/Task\/web, .*Shop\/Reader/,
    )
  })
})
