// The command is killed at each of its calls, before or after that call takes effect. The next command loses SQS's
// responses, and some second runs fail at first. Each chosen event must run exactly twice, and every other once.

import { AwsError } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { seededRandom } from '../../../../../local/cloud/time/seeded-random.js'
import { SEED } from '../../../../../local/test/support/seed.js'
import { setUp } from './set-up.js'

const CONSUMERS = [
  { name: 'Sum', effects: 'transaction', types: ['Sum'] },
  { name: 'Charge', effects: 'outside', saves: true, types: ['Charge'] },
  { name: 'Fifo', effects: 'outside', saves: true, types: ['Fifo'], props: { fifo: true } },
  { name: 'Batch', effects: 'transaction', batch: { maxEvents: 10 }, types: ['Batch'] },
]

const { cloud, provider, cli, publish, during, calls, commits } = await setUp({ verify: false }, CONSUMERS)
/** More than a command makes from its first write on. */
const MAX_CALLS = 36
const isCommand = ({ caller }) => caller.name === cloud.logicalId('Shop/OnCall')
const isFirstWrite = ({ operation }) => operation === 'TransactWriteItems'

/**
 * A killed process makes no more calls, so every call from that one on fails. Returns whether the command got that far.
 *
 * @param place counts the calls from the first one that `startsAt` accepts
 */
async function killAt(line, place, takesEffect, startsAt) {
  let seen = 0
  const end = cloud.intercept(async (call, next) => {
    if (!isCommand(call) || (seen === 0 && !startsAt(call)) || ++seen < place) return next()
    if (seen === place && takesEffect) await next()
    throw new AwsError('Killed', 'The test has killed the command.')
  })
  await cli(line).finally(end)
  return seen >= place
}

it('changes nothing if it is killed at any call of its plan', async () => {
  const range = await during(() => publish(['planned'], { type: 'Sum' }))
  let place = 1
  while (await killAt(`replay --to Sum --again ${range} --dry-run`, place, true, () => true)) place += 1
  expect(place).toBeGreaterThan(10)
  expect(await cli(`replay --to Sum --again ${range} --yes`)).toMatchObject({ code: 0 })
  await cloud.clock.advance('5s')
  expect(await commits('Sum', 'planned')).toEqual([2])
})

it.each(CONSUMERS)(
  'each chosen event of $name runs exactly twice',
  async ({ name, effects }) => {
    const random = seededRandom(SEED)
    const failing = new Set()
    provider.statusOf = (_, id) => (failing.delete(id) ? 503 : 200)
    onTestFinished(() => {
      provider.statusOf = () => 200
    })
    // All first runs come first, or a second run would fall into the next range.
    const rounds = []
    for (let round = 1; round <= MAX_CALLS; round += 1) {
      const ids = ['a', 'b', 'c'].map((id) => `${round}${id}`)
      rounds.push({ ids, range: await during(() => publish(ids, { type: name })) })
    }
    const chosen = []
    for (let place = 1, wasKilled = true; wasKilled; place += 1) {
      const { ids, range } = rounds.splice(Math.floor(random() * rounds.length), 1)[0]
      chosen.push(...ids)
      for (const id of ids) if (random() < 0.3) failing.add(id)
      // At this rate, the three events take two calls.
      const line = `replay --to ${name} --again ${range} --rate 2 --may-publish --yes`
      wasKilled = await killAt(line, place, random() < 0.5, isFirstWrite)
      if (random() < 0.5) await cloud.clock.advance('3s')

      const times = Math.ceil(2 * random())
      const end = cloud.faults.inject({
        service: 'sqs',
        operation: 'SendMessageBatch',
        kind: 'lost-answer',
        times,
      })
      const finished = await cli(line).finally(end)
      expect(finished.code, finished.error).toBe(0)
    }
    await cloud.clock.advance('10m')

    const others = rounds.flatMap(({ ids }) => ids)
    expect(chosen.length).toBeGreaterThan(3 * 12)
    expect(others).not.toEqual([])
    const expected = [...chosen.map(() => 2), ...others.map(() => 1)]
    expect(await commits(name, ...chosen, ...others)).toEqual(expected)
    if (effects === 'outside') expect(calls(name, ...chosen, ...others)).toEqual(expected)
  },
  300_000,
)
