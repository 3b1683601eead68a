// Each version leaves tries that have charged, and have then failed, crashed or paused. The other version finishes them.
// The provider forgets an idempotency key after 24 hours. The handler is in pay.ts.

import { expect, it } from 'vitest'
import { useShortPolls } from '../../../cli/test/commands/erase/short-polls.js'
import { INTERRUPTIONS } from './definitions.js'
import { type ReleasedApp, ROUNDS, released, setUpReleasedApp, type Version } from './set-up.js'
import { STACKS } from './stacks.js'

useShortPolls()

const [stack = expect.unreachable()] = STACKS

/** Leaves one try of each kind, and deploys the version. Returns the IDs of those orders. */
async function interruptAndDeploy(app: ReleasedApp, round: string, version: Version): Promise<string[]> {
  const { cloud, write, provider } = app
  const orders: string[] = []
  for (const by of INTERRUPTIONS) {
    const interrupted = { by, until: cloud.clock.now() + 60_000 }
    orders.push(String(await write({ aggregateId: `${round}-${by}`, aggregateVersion: 1, interrupted })))
    await cloud.clock.advance('5s')
  }
  expect(
    provider
      .effects('charges')
      .map(({ reference }) => reference)
      .slice(-3),
  ).toEqual(orders)
  await app.deployUnderTraffic(version)
  const saved = await app.savedCharges()
  expect(orders.filter((order) => order in saved)).toEqual([])
  return orders
}

/** The consumer does not run until the provider has forgotten every key. */
async function waitForADay({ cloud, command }: ReleasedApp): Promise<void> {
  await command('pause', '--consumer', 'Pay', '--yes')
  await cloud.clock.skip('25h')
  await command('resume', '--consumer', 'Pay', '--yes')
  await cloud.clock.advance('5m')
}

/**
 * Every order has one charge. The `waiting` ones are dead letters, and each of the others has one saved payment and one
 * event, with that charge.
 */
async function expectChargedOnce(app: ReleasedApp, when: string, waiting: string[] = []): Promise<void> {
  const { cloud, provider, written } = app
  const charges = provider.effects('charges')
  const nameOf = (order: unknown) => written.get(order)?.aggregateId
  expect(charges.map(({ reference }) => nameOf(reference)).sort(), when).toEqual(
    [...written.keys()].map(nameOf).sort(),
  )
  const paid = charges.filter(({ reference }) => !waiting.includes(String(reference)))
  const expected = Object.fromEntries(paid.map(({ reference, id }) => [reference, [id]]))
  expect(await app.savedCharges(), when).toEqual(expected)

  const details = cloud
    .events()
    .filter(({ envelope }) => envelope['detail-type'] === 'Charged')
    .map(({ detailText }) => JSON.parse(detailText))
  const published: Record<string, string[]> = {}
  // A replay sends an event again with the same ID.
  for (const { metadata, data } of new Map(details.map((one) => [one.metadata.eventId, one])).values())
    published[metadata.aggregateId] = [...(published[metadata.aggregateId] ?? []), data.chargeId]
  expect(published, when).toEqual(expected)
  expect(await app.queued(), when).toEqual(
    waiting.length === 0 ? {} : { OutboxPayDeadLetterQueue: waiting.length },
  )
}

it("each version finishes the other's tries within the day, and skips the orders that the other has paid", async () => {
  const app = await setUpReleasedApp(stack, true)
  for (const [round, version] of ROUNDS) {
    await interruptAndDeploy(app, round, version)
    await app.cloud.clock.advance('20m')
    await expectChargedOnce(app, `after the ${round}`)
    // Today's command would leave out what is handled, and it is the consumer that has to skip it.
    const replay = 'replay --from rows --since 1d --to Pay --type Changed --yes'
    const { output } = await app.runCommand(released, ...replay.split(' '))
    expect(output).toContain(` ${app.written.size} sent`)
    await app.cloud.clock.advance('2m')
    await expectChargedOnce(app, `after the replay that follows the ${round}`)
  }
})

it("neither version charges again for the other's tries, once the provider has forgotten their keys", async () => {
  const app = await setUpReleasedApp(stack, true)
  for (const [round, version] of ROUNDS) {
    // A pause starts no deadline, so that order is tried again, and the handler finds its charge.
    const [failed = '', crashed = ''] = await interruptAndDeploy(app, round, version)
    await waitForADay(app)
    await expectChargedOnce(app, `a day after the ${round}`, [failed, crashed])
    await app.command('redrive', '--consumer', 'Pay', '--all', '--include-old', '--yes')
    await app.cloud.clock.advance('2m')
    await expectChargedOnce(app, `after the redrive that follows the ${round}`)
  }
})
