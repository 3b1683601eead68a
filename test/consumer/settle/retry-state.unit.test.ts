import { SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it } from 'vitest'
import { PermanentError, RetryLaterError } from '../../../lib/index.js'
import { seededRandom } from '../../../local/cloud/time/seeded-random.js'
import { setUpSqs } from '../../support/mocked-sqs.js'
import { capturedOutput } from '../../support/output.js'
import { DAY } from '../set-up.js'
import { setUpHolding } from './set-up-holding.js'

const output = capturedOutput()
const sqs = setUpSqs(mockClient(SQSClient))

/** Holds `a2` for that many seconds, and then sends `a1`. The first runs of `a2` throw these errors. */
async function heldFor(seconds: number, errors: Error[], ...others: string[]) {
  const setup = setUpHolding(sqs)
  setup.deploy({ start: 'first' })
  setup.before = (name) => {
    if (name === 'a2' && errors.length > 0) throw errors.shift()
  }
  setup.send('a2')
  await setup.advance(seconds)
  setup.send(...others, 'a1')
  return { setup, runs: () => setup.runs.filter(({ name }) => name === 'a2') }
}
const failing = (times: number) => Array.from({ length: times }, () => new RangeError())

describe('an event that was held, and then fails', () => {
  it('waits by its failures, not by its receives', async () => {
    const { setup, runs } = await heldFor(3600, failing(3))
    await setup.advance(600)
    const [, second = 0, third = 0, fourth = 0] = runs().map(({ at }) => at)
    expect(setup.handled).toEqual(['a1 first', 'a2 next'])
    expect(third - second).toBeLessThanOrEqual(20)
    expect(fourth - third).toBeLessThanOrEqual(40)
    expect(output()).toMatch(/"attempt":\d\d,"failures":3,/)
  })

  it('is tried again from its copy when another held event is checked, but not before its wait is over', async () => {
    const { setup, runs } = await heldFor(20_000, [new RetryLaterError('Busy', { seconds: 15 })], 'a3')
    await setup.advance(35)
    expect(runs().map(({ at }) => at - 20_000)).toEqual([0, 30])
  })

  it('gets all of `giveUpAfter`, and only its last try is called that', async () => {
    const { setup, runs } = await heldFor(DAY, failing(1000))
    await setup.advance(2 * DAY)
    expect(runs().filter(({ isLastTry }) => isLastTry !== false)).toEqual([
      { name: 'a2', at: 2 * DAY, isLastTry: true },
    ])
    expect(setup.deadReasons).toEqual(['RangeError'])
  })

  it('is left to its own message after a PermanentError', async () => {
    const { setup, runs } = await heldFor(
      20_000,
      [1, 2].map(() => new PermanentError('Rejected')),
      'a3',
    )
    await setup.advance(1000)
    expect([runs().length, setup.deadReasons]).toEqual([2, ['Rejected']])
    expect(output()).toMatch(/"failures":2,.*"outcome":"dead"/)
    expect(output().match(/Trying an event again/g)).toHaveLength(1)
  })
})

describe('early events that an outdated consumer refuses', () => {
  async function refusedFor(seconds: number, names: string[]) {
    const setup = setUpHolding(sqs)
    setup.deploy({ start: 'first', isOutdated: true })
    setup.send(...names)
    await setup.advance(seconds)
    return setup
  }

  it('back off, and get all of `giveUpAfter`', async () => {
    const setup = await refusedFor(DAY - 1, ['a2'])
    expect([setup.deadReasons, setup.deliveries < 200]).toEqual([[], true])
    await setup.advance(1)
    expect(setup.deadReasons).toEqual(['UNKNOWN_EVENT'])
  })

  it('run from their copies once it is up to date', async () => {
    const setup = await refusedFor(600, ['a2', 'a3', 'a4'])
    setup.deploy({ start: 'first' })
    await setup.advance(1000)
    setup.send('a1')
    await setup.advance(0)
    expect(setup.handled).toEqual(['a1 first', 'a2 next', 'a3 next', 'a4 next'])
  })
})

it('in a consumer that does not wait, the try that makes the dead letter is the only one that is called the last', async () => {
  const setup = setUpHolding(sqs)
  setup.deploy({})
  setup.before = () => {
    throw new RangeError()
  }
  setup.send('a1')
  await setup.advance(2 * DAY)
  expect(setup.runs.filter(({ isLastTry }) => isLastTry !== false)).toEqual([setup.runs.at(-1)])
  expect(setup.deadReasons).toEqual(['RangeError'])
})

it("a long outage's backlog takes under three minutes, although a tenth of the tries fail", async () => {
  const setup = setUpHolding(sqs)
  const random = seededRandom(2)
  setup.deploy({ start: 'first' })
  setup.before = () => {
    if (setup.now < 900 || random() < 0.1) throw new Error()
  }
  for (let version = 1; version <= 70; version += 1) {
    setup.send(`a${version}`)
    await setup.advance(30)
  }
  const firstRunOf = (name: string) => setup.runs.find((run) => run.name === name)?.at ?? Number.NaN
  const backlog = Math.ceil(firstRunOf('a2') / 30)
  expect(backlog).toBeGreaterThanOrEqual(30)
  expect(firstRunOf(`a${backlog}`) - firstRunOf('a2')).toBeLessThan(180)
  expect(setup.handled.length).toBeGreaterThan(67)
  expect(setup.handled.slice(1)).toEqual(setup.handled.slice(1).map((_, at) => `a${at + 2} next`))
})

it('an event that is held until its deadline takes about 150 checks of one SQS call each, and none is logged as a try', async () => {
  const setup = setUpHolding(sqs)
  setup.deploy({ start: 'first' })
  setup.send('a2')
  await setup.advance(2 * DAY)
  expect(setup.deadReasons).toEqual(['GapNotFilled'])
  expect(setup.deliveries).toBeLessThan(160)
  expect(sqs.calls()).toHaveLength(setup.deliveries)
  expect(output()).not.toContain('Trying an event again')
})
