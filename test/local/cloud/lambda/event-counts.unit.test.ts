import { describe, expect, it } from 'vitest'
import type { MetricDatum } from '../../../../local/cloud/recording/spy-log.js'
import { setUpMapping } from './mapping-world.js'
import { type Ending, type MappingOptions, ONE_SHARD } from './stream-mapping-contract.js'

const COUNTED = { MetricsConfig: { Metrics: ['EventCount'] } }
const PARTIAL = { FunctionResponseTypes: ['ReportBatchItemFailures'] }
const FOUR_KEYS = ['1', '2', '3', '4']

/** Sums a mapping's metrics by name, and leaves out the zeros. */
function sumMetrics(metrics: readonly MetricDatum[], uuid: string): Readonly<Record<string, number>> {
  const found: Record<string, number> = {}
  for (const { namespace, name, value, dimensions } of metrics) {
    if (namespace !== 'AWS/Lambda' || dimensions['EventSourceMappingUUID'] !== uuid || value === 0) continue
    found[name] = (found[name] ?? 0) + value
  }
  return found
}

/** Sends one batch of four records through a mapping, and returns the sums of its metrics. */
async function countEvents(
  mapping: MappingOptions['mapping'],
  ...endings: readonly Ending[]
): Promise<Readonly<Record<string, number>>> {
  const { managed, metrics, write, setEnabled, setEndings, advance } = await setUpMapping({
    mapping,
    streams: ONE_SHARD,
  })
  for (const sk of FOUR_KEYS) await write('order', sk)
  setEndings(...endings)
  await setEnabled(true)
  await advance('10m')
  return sumMetrics(metrics, managed.settings.uuid)
}

describe('EventCount metrics of a stream mapping', () => {
  it('count polled and invoked records', async () => {
    expect(await countEvents(COUNTED)).toEqual({ PolledEventCount: 4, InvokedEventCount: 4 })
  })

  it('count filtered-out records', async () => {
    const Pattern = JSON.stringify({ dynamodb: { Keys: { sk: { S: ['1', '2', '3'] } } } })
    expect(await countEvents({ ...COUNTED, FilterCriteria: { Filters: [{ Pattern }] } })).toEqual({
      PolledEventCount: 4,
      FilteredOutEventCount: 1,
      InvokedEventCount: 3,
    })
  })

  it('count each failed attempt, and the records reported to the on-failure destination', async () => {
    expect(await countEvents({ ...COUNTED, MaximumRetryAttempts: 1 }, 'throw', 'throw')).toEqual({
      PolledEventCount: 4,
      InvokedEventCount: 8,
      FailedInvokeEventCount: 8,
      OnFailureDestinationDeliveredEventCount: 4,
    })
  })

  it('count dropped records if there is no on-failure destination', async () => {
    const mapping = { ...COUNTED, MaximumRetryAttempts: 0, DestinationConfig: {} }
    expect(await countEvents(mapping, 'throw')).toEqual({
      PolledEventCount: 4,
      InvokedEventCount: 4,
      FailedInvokeEventCount: 4,
      DroppedEventCount: 4,
    })
  })

  it('count only the failed records of a partial response', async () => {
    expect(await countEvents({ ...COUNTED, ...PARTIAL }, { failed: ['3'] })).toEqual({
      PolledEventCount: 4,
      InvokedEventCount: 6,
      FailedInvokeEventCount: 2,
    })
  })

  it('are recorded only while MetricsConfig asks for them', async () => {
    const { managed, metrics, write, setEnabled, update } = await setUpMapping({ streams: ONE_SHARD })
    await setEnabled(true)
    await write('order', '1')
    await update(COUNTED)
    await write('order', '2')
    await update({})
    expect(sumMetrics(metrics, managed.settings.uuid)).toMatchObject({
      PolledEventCount: 1,
      InvokedEventCount: 1,
    })
  })

  it('are off by default', async () => {
    expect(await countEvents({})).toEqual({})
  })
})
