import { devNull } from 'node:os'
import { DynamoDB } from '@aws-sdk/client-dynamodb'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { LocalCloud, loadIamSimulator } from '../cloud/index.js'
import { workloadResources } from './support/workload-template.js'
import { writeAssembly } from './support/write-assembly.js'

const QUEUE_URL = 'https://sqs.eu-west-1.amazonaws.com/111122223333/imported'
const QUEUE_ARN = 'arn:aws:sqs:eu-west-1:111122223333:imported'
const BUS_ARN = 'arn:aws:events:eu-west-1:111122223333:event-busv2/company/abc123'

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
        QUEUE_URL,
        QUEUE_ARN,
        BUS_ARN,
        QUEUES: JSON.stringify({
          mail: QUEUE_URL,
          jobs: `${QUEUE_URL}.fifo`,
          docs: 'https://example.com/sqs',
        }),
        QUEUE_LIST: `${QUEUE_URL},https://sqs.cn-north-1.amazonaws.com.cn/111122223333/imported`,
        QUEUE_PREFIX: 'https://sqs.eu-west-1.amazonaws.com/111122223333',
      }),
      TaskPolicy: {
        Type: 'AWS::IAM::Policy',
        Properties: {
          PolicyName: 'send',
          Roles: [{ Ref: 'TaskRole' }],
          PolicyDocument: {
            Version: '2012-10-17',
            Statement: [
              {
                Effect: 'Allow',
                Action: ['sqs:SendMessage', 'events:PutEvents'],
                Resource: [QUEUE_ARN, BUS_ARN],
              },
            ],
          },
        },
      },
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

  it("points a container's variables at stand-ins and at the local copies of the imports that its role may use", () => {
    expect(cloud.environmentOf('Shop/Task/web')).toMatchObject({
      CURRENCY: 'EUR',
      QUEUE_URL: cloud.physicalId('imported'),
      QUEUE_ARN: `arn:aws:sqs:${cloud.region}:${cloud.accountId}:imported`,
      BUS_ARN: cloud.physicalId('company'),
    })
    expect(cloud.standIns().map(({ name }) => name)).toEqual(['ssm:/shop/currency'])
    expect(cloud.environmentOf('Shop/Task/proxy')).not.toHaveProperty('CURRENCY')
  })

  it("points a queue's URL inside other text at the local cloud", () => {
    const local = cloud.physicalId('imported')
    expect(cloud.environmentOf('Shop/Task/web')).toMatchObject({
      QUEUES: JSON.stringify({ mail: local, jobs: `${local}.fifo`, docs: 'https://example.com/sqs' }),
      QUEUE_LIST: `${local},${local}`,
      QUEUE_PREFIX: local.replace('/imported', ''),
    })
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

describe('a container whose variables refer to an SSM parameter and imported resources', () => {
  async function start(standIns = {}) {
    const Resources = workloadResources({
      CURRENCY: '{{resolve:ssm:/shop/currency}}',
      TABLE_ARN: 'arn:aws:dynamodb:eu-west-1:111122223333:table/legacy',
      QUEUE_URL,
      BUS_ARN,
    })
    const assembly = await writeAssembly({ stacks: { Shop: { template: { Resources } } } })
    onTestFinished(assembly.remove)
    const cloud = await LocalCloud.start({ assembly: assembly.directory, standIns })
    onTestFinished(() => cloud.stop())
    return cloud
  }

  it('adds no stand-in, warning or resource if `environmentOf` is not called for it', async () => {
    const cloud = await start()
    cloud.environmentOf('Shop/Reader')
    expect({
      standIns: cloud.standIns(),
      warnings: cloud.warnings().filter((warning) => warning.includes('legacy')),
      resources: [...cloud.resources('AWS::SQS::Queue'), ...cloud.resources('AWS::EventsV2::EventBus')],
    }).toEqual({ standIns: [], warnings: [], resources: [] })
  })

  it('lists its stand-ins once its variables have been read', async () => {
    const cloud = await start()
    const { CURRENCY: value } = cloud.environmentOf('Shop/Task/web')
    expect(cloud.standIns()).toEqual([{ name: 'ssm:/shop/currency', value, isSet: false }])
  })

  it('suggests its stand-ins for a misspelt name', async () => {
    await expect(start({ 'ssm:/shop/curency': 'EUR' })).rejects.toThrow('The app has: ssm:/shop/currency.')
  })
})
