import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import { NO_FAILURES, setUpRelay } from '../support/delivery/relay.js'
import { outboxItem } from '../support/delivery/rows.js'
import { ACCEPTED, each, REFUSED } from '../support/delivery/scripted-destination.js'

describe('Relay, with a row that was edited so that it cannot be delivered', () => {
  it.each([
    ['no status', { obStatus: undefined }],
    ['an unknown status', { obStatus: 'pending' }],
    ['an unknown owner', { obShard: 'X#eu-west-1#01' }],
    ['no shard', { obShard: undefined }],
    ['an unknown shard in another Region', { obShard: 'R#us-east-1#32' }],
    ['an unknown owner in another Region', { obShard: 'X#us-east-1#01' }],
    ['an unknown status in another Region', { obShard: 'R#us-east-1#05', obStatus: 'pending' }],
    ['a valid shard in another Region', { obShard: 'R#us-east-1#05' }],
  ])('reports a row with %s in a metric or log line', async (_, edit) => {
    const setup = setUpRelay()
    const records = setup.write(['a1'])
    const row = setup.row('a1')
    Object.assign(row, edit)
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual([])
    expect([...Object.keys(setup.sink.counts), ...setup.sink.lines]).not.toEqual([])
  })
})

it("Relay finishes the batch if an earlier event's fence was edited to the latest possible date", async () => {
  const setup = setUpRelay()
  const records = setup.write(['a1', 'a2', 'b1'])
  const row = setup.row('a1')
  const obShard = String(row['obShard']).replace(OWNER.relay, OWNER.retry)
  Object.assign(row, { obShard, obDue: '+275760-09-13T00:00:00.000Z#x' })
  expect(await setup.handle(records)).toEqual(NO_FAILURES)
  expect(setup.state('b1')).toBe('PUBLISHED')
  expect(setup.state('a2')).toBe('PENDING/retry')
})

describe('Relay, with a failing event whose shard was edited', () => {
  it.each(['P', 'P#', 'P#eu-west-1', 'Pending', 'P#us-east-1#99'])(
    'hands the row over to its real shard if the shard is %s',
    async (obShard) => {
      const setup = setUpRelay()
      const records = setup.write(['a1', 'b1'])
      const shard = String(setup.row('a1')['obShard']).slice(1)
      Object.assign(setup.row('a1'), { obShard })
      setup.answer = each(({ detail }) => (detail.includes('a1') ? REFUSED : ACCEPTED))
      expect(await setup.handle(records)).toEqual(NO_FAILURES)
      expect(setup.row('a1')['obShard']).toBe(`${OWNER.retry}${shard}`)
    },
  )

  it('leaves the row alone if both the row and its record name another Region', async () => {
    const setup = setUpRelay()
    const shard = String(outboxItem('a', 'a1')['obShard'])
    const [record] = setup.write(['a1'], { obShard: shard.replace('eu-west-1', 'us-east-1') })
    setup.answer = each(() => REFUSED)
    expect(await setup.handle(record === undefined ? [] : [record])).toEqual(NO_FAILURES)
    expect(setup.row('a1')['obShard']).toBe(shard.replace('eu-west-1', 'us-east-1'))
    expect(setup.sent()).toEqual([])
  })
})
