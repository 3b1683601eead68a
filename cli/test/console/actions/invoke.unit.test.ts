import { GetFunctionConfigurationCommand, LambdaClient } from '@aws-sdk/client-lambda'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import { ENVIRONMENT } from '../../../../lib/environment.js'
import type { LocalCloud } from '../../../../local/cloud/index.js'
import { invokeTargets } from '../../../console/actions/invoke.js'

it("leaves out a consumer's keeper, but not the app's own function of that name", async () => {
  const lambda = new LambdaClient({ region: 'us-east-1' })
  mockClient(lambda)
    .resolves({})
    .on(GetFunctionConfigurationCommand, { FunctionName: 'Shipping' })
    .resolves({ Environment: { Variables: { [ENVIRONMENT.keeperQueueName]: 'queue' } } })
  const functions = ['Shipping', 'Zoo'].map((ref) => ({ ref, constructPath: `Shop/${ref}/Keeper/Resource` }))
  const cloud = {
    resources: (type: string) => (type === 'AWS::Lambda::Function' ? functions : []),
  } as unknown as LocalCloud
  expect(await invokeTargets({ lambda }, cloud, [], [])).toEqual([
    { name: 'Shop/Zoo/Keeper', functionName: 'Zoo' },
  ])
})
