import { describe, expect, it } from 'vitest'
import { AwsError } from '../../../../local/cloud/core/errors.js'
import { type MappingSetup, setUpMapping } from './mapping-world.js'

const throttled = (): AwsError => new AwsError('ThrottlingException', 'Rate exceeded.', 400)

/** Makes the mapping discard one record. The on-failure queue throttles the first `refusals` messages. */
async function discardOneRecord(refusals: number): Promise<MappingSetup> {
  const setup = await setUpMapping({
    mapping: { MaximumRetryAttempts: 0 },
    streams: { shards: 1, delayedTransactions: 0 },
  })
  setup.source.refusals.push(...Array.from({ length: refusals }, throttled))
  await setup.write('order', '1')
  setup.setEndings('throw')
  await setup.setEnabled(true)
  await setup.write('order', '2')
  await setup.advance('5m')
  return setup
}

const deliveryFailures = ({ metrics }: MappingSetup): unknown[] =>
  metrics.filter(({ name }) => name === 'DestinationDeliveryFailures')

describe('sending a failure message', () => {
  it('is retried when the queue throttles it', async () => {
    const setup = await discardOneRecord(2)
    expect(await setup.failureMessages()).toMatchObject([{ DDBStreamBatchInfo: { batchSize: 1 } }])
    expect(setup.source.recorder.warnings).toEqual([])
    expect(deliveryFailures(setup)).toEqual([])
  })

  it('warns and records a metric if it keeps failing, and the mapping continues', async () => {
    const setup = await discardOneRecord(1000)
    expect(await setup.failureMessages()).toEqual([])
    expect(setup.source.recorder.warnings).toEqual([
      expect.stringMatching(/sending the failure record to \S+ failed/),
    ])
    const common = { namespace: 'AWS/Lambda', value: 1, unit: 'Count' }
    expect(deliveryFailures(setup)).toMatchObject([
      { ...common, dimensions: { FunctionName: 'reader' } },
      { ...common, dimensions: {} },
    ])
    expect(setup.invocations.at(-1)).toEqual(['2'])
  })
})
