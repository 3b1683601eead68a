import { describe, expect, it } from 'vitest'
import { mappingSettings } from '../../../../local/cloud/lambda/event-source-mapping/mapping-settings.js'
import { StreamMapping } from '../../../../local/cloud/lambda/event-source-mapping/stream/stream-mapping.js'
import { setUpMapping } from './mapping-world.js'
import { ONE_SHARD } from './stream-mapping-contract.js'

describe('a stream mapping that was disabled until its shard expired', () => {
  it('continues with the child shards', async () => {
    const { source, managed, write, setEnabled, invocations, advance } = await setUpMapping({
      streams: ONE_SHARD,
    })
    await setEnabled(true)
    await write('order', '1')
    await advance('1s')
    await setEnabled(false)
    source.stream.log.split(undefined)
    await advance('25h')
    await write('order', '2')
    await setEnabled(true)
    await write('order', '3')
    await advance('1m')
    expect(invocations).toEqual([['1'], ['2'], ['3']])
    expect(managed.lastProcessingResult).toBe('OK')
    expect(source.recorder.warnings).toEqual([])
  })

  it('sends a failure message for the records that it had read but not delivered', async () => {
    const { source, setEndings, write, setEnabled, advance, failureMessages, invocations } =
      await setUpMapping({
        streams: ONE_SHARD,
      })
    await write('order', '1')
    setEndings(...Array.from({ length: 1000 }, () => 'throw' as const))
    await setEnabled(true)
    await setEnabled(false)
    setEndings()
    source.stream.log.split(undefined)
    await advance('25h')
    await setEnabled(true)
    await write('order', '2')
    await advance('1m')
    expect(await failureMessages()).toMatchObject([{ requestContext: { condition: 'RecordAgeExceeded' } }])
    expect(invocations.at(-1)).toEqual(['2'])
  })

  it('reports that the stream is gone if the whole stream has expired', async () => {
    const { source, managed, write, setEnabled, advance } = await setUpMapping({ streams: ONE_SHARD })
    await setEnabled(true)
    await write('order', '1')
    await advance('1s')
    await setEnabled(false)
    source.stream.disable(source.clock.now())
    await advance('25h')
    await setEnabled(true)
    await advance('1m')
    expect(managed.lastProcessingResult).toContain('PROBLEM: Stream not found')
  })
})

it("a stream mapping's checkpoint forgets expired shards", async () => {
  const { source, properties, environment, write, advance, invocations } = await setUpMapping({
    streams: ONE_SHARD,
  })
  const settings = mappingSettings(properties)
  if (settings.source.kind !== 'stream') throw new Error('not on a stream')
  const mapping = new StreamMapping(settings, settings.source, environment)
  mapping.enable()
  for (let day = 0; day < 10; day += 1) {
    await write('order', String(day))
    source.stream.log.split(undefined, 1)
    await advance('25h')
  }
  expect(invocations).toHaveLength(10)
  expect(mapping.checkpoint()?.finished.size).toBeLessThanOrEqual(2)
  await mapping.disable()
})
