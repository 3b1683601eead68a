import { afterAll, expect, it } from 'vitest'
import { Assemblies, MigratingApp } from './custom-bus-app.js'

const assemblies = new Assemblies()
afterAll(() => assemblies.remove())

function expectEachEventOnce(app: MigratingApp, when: string): void {
  for (const consumer of ['Standard', 'Fifo'] as const) {
    expect(app.queued(consumer).toSorted(), `${consumer} queue ${when}`).toEqual(app.written.toSorted())
    expect(app.handled(consumer).toSorted(), `${consumer} handler ${when}`).toEqual(app.written.toSorted())
  }
}

it('moves to the v2 bus and back under load, and delivers every event once', async () => {
  const app = await MigratingApp.start(assemblies, 'classic')
  const { cloud } = app
  const { outputs } = cloud
  for (const [version, bus, classicBuses, customBuses] of [
    ['listen', 'classic', 1, 1],
    ['publish', 'custom', 1, 1],
    ['custom', 'custom', 0, 1],
    ['publish', 'custom', 1, 1],
    ['listen', 'classic', 1, 1],
    ['classic', 'classic', 1, 0],
  ] as const) {
    const before = app.written.length
    await app.deployUnderLoad(version)
    await cloud.clock.advance('1m')

    expect(app.written.length).toBeGreaterThan(before)
    expectEachEventOnce(app, `after ${version}`)
    expect(app.lastBus).toBe(bus)
    expect(cloud.resources('AWS::Events::EventBus')).toHaveLength(classicBuses)
    expect(cloud.resources('AWS::EventsV2::EventBus')).toHaveLength(customBuses)
  }
  expect(await app.unpublished()).toBe(0)
  expect(cloud.outputs).toEqual(outputs)
  expect(cloud.warnings()).toEqual([])
})

it('delivers every event once when the switch fails and is rolled back', async () => {
  const app = await MigratingApp.start(assemblies, 'listen')
  const deployment = app.deployUnderLoad('publish', ({ phase }) => {
    if (
      phase === 'apply' &&
      app.cloud.events().some(({ deduplicationId }) => app.written.includes(String(deduplicationId)))
    )
      throw new Error('Cancelled after the first event on the v2 bus')
  })
  await expect(deployment).rejects.toThrow('Stack Shop was rolled back')
  await app.cloud.clock.advance('1m')
  expect(await app.unpublished()).toBe(0)
  expectEachEventOnce(app, 'after the rollback')
  expect(app.lastBus).toBe('classic')
})

it('loses events if the step `listen` is skipped', async () => {
  const app = await MigratingApp.start(assemblies, 'classic')
  await app.deployUnderLoad('publish')
  await app.cloud.clock.advance('15m')
  expect(await app.unpublished()).toBe(0)
  await app.write()
  await app.cloud.clock.advance('1m')
  for (const consumer of ['Standard', 'Fifo'] as const) {
    const queued = app.queued(consumer)
    expect(app.written.filter((id) => !queued.includes(id))).not.toEqual([])
    // The consumer works before and after the gap.
    expect(queued).toEqual(expect.arrayContaining([app.written[0], app.written.at(-1)]))
  }
})

it("gives a new consumer the earlier events only with `startFrom: 'earliest'`", async () => {
  const app = await MigratingApp.start(assemblies, 'custom')
  await app.write()
  await app.cloud.clock.advance('6m')
  await app.deployUnderLoad('more-consumers')
  await app.cloud.clock.advance('1m')
  await app.write()
  await app.cloud.clock.advance('1m')

  expectEachEventOnce(app, 'beside the new consumers')
  expect(app.handled('Earliest').toSorted()).toEqual(app.written.toSorted())
  expect(app.handled('EarliestFifo')).toEqual(app.written)
  expect(app.handled('Latest')).not.toContain(app.written[0])
  expect(app.handled('Latest')).toContain(app.written.at(-1))
})
