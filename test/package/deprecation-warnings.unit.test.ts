import { Stack } from 'aws-cdk-lib'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { afterEach, expect, it, vi } from 'vitest'
import { setUpConsumerStack, TRANSACTIONAL } from '../support/cdk/consumer-stack.js'

// In aws-cdk-lib 2.261, every new table reports a deprecation, unless the variable says `quiet`.
const reported = vi.hoisted((): string[] => [])
vi.mock('aws-cdk-lib/aws-dynamodb', async (importOriginal) => {
  const dynamodb = await importOriginal<typeof import('aws-cdk-lib/aws-dynamodb')>()
  class NoisyTable extends dynamodb.TableV2 {
    constructor(...args: ConstructorParameters<typeof dynamodb.TableV2>) {
      super(...args)
      if (process.env['JSII_DEPRECATED'] !== 'quiet') reported.push(this.node.id)
    }
  }
  return { ...dynamodb, TableV2: NoisyTable }
})

afterEach(() => {
  vi.unstubAllEnvs()
  reported.length = 0
})

it.each([undefined, 'fail'])(
  "with JSII_DEPRECATED=%s, only the app's own tables report a deprecation",
  (mode) => {
    vi.stubEnv('JSII_DEPRECATED', mode)
    setUpConsumerStack(TRANSACTIONAL)
    new TableV2(new Stack(), 'Mine', { partitionKey: { name: 'id', type: AttributeType.STRING } })
    expect(reported).toEqual(['Mine'])
    expect(process.env['JSII_DEPRECATED']).toBe(mode)
  },
)
