import { describe, expect, it } from 'vitest'
import { keyText } from '../../lib/store/row.js'
import { keyOf, NONE, setUpRelay } from '../support/delivery/relay.js'
import { outboxItem } from '../support/delivery/rows.js'
import { ACCEPTED, each, REFUSED } from '../support/delivery/scripted-destination.js'

const noticed = (world: ReturnType<typeof setUpRelay>): boolean =>
  Object.keys(world.sink.counts).length > 0 || world.sink.lines.length > 0

describe('a row that is neither PUBLISHED nor DEAD after its batch is at least noticed', () => {
  it.each([
    ['no status at all', { obStatus: undefined }],
    ['a status that there is not', { obStatus: 'pending' }],
    ['an unknown owner', { obShard: 'X#eu-west-1#01' }],
    ['no shard', { obShard: undefined }],
    ['a shard that another Region does not have', { obShard: 'R#us-east-1#32' }],
    ['an owner that another Region does not have', { obShard: 'X#us-east-1#01' }],
    ['another Region, and a status that there is not', { obShard: 'R#us-east-1#05', obStatus: 'pending' }],
    ['another Region, which may be meant', { obShard: 'R#us-east-1#05' }],
  ])('%s', async (_, edit) => {
    const world = setUpRelay()
    const records = world.write(['a1'])
    const row = world.store.items.get(keyText(keyOf('a1'))) ?? {}
    Object.assign(row, edit)
    expect(await world.handle(records)).toEqual(NONE)
    expect(world.sent()).toEqual([])
    expect(noticed(world)).toBe(true)
  })
})

describe('a row with the sweeper whose fence somebody edited', () => {
  it.each([['the last time that a Date can hold', '+275760-09-13T00:00:00.000Z#x']])(
    '%s: the batch is settled',
    async (_, due) => {
      const world = setUpRelay({ script: { answer: each(() => ACCEPTED) } })
      const records = world.write(['a1', 'a2', 'b1'])
      const row = world.store.items.get(keyText(keyOf('a1'))) ?? {}
      Object.assign(row, { obShard: String(row['obShard']).replace('P', 'R'), obDue: due })
      expect(await world.handle(records)).toEqual(NONE)
      expect(world.state('b1')).toBe('PUBLISHED/-')
      expect(world.state('a2')).toBe('PENDING/R')
    },
  )
})

describe('a fresh row whose shard somebody edited into none of this Region, and that cannot be sent now', () => {
  it.each(['P', 'P#', 'P#eu-west-1', 'Pending', 'P#us-east-1#99'])(
    '%s: is handed over to where the sweeper looks',
    async (obShard) => {
      const world = setUpRelay()
      const records = world.write(['a1', 'b1'])
      const shard = String(world.row('a1')['obShard']).slice(1)
      Object.assign(world.store.items.get(keyText(keyOf('a1'))) ?? {}, { obShard })
      world.answer = each(({ detail }) => (detail.includes('a1') ? REFUSED : ACCEPTED))
      expect(await world.handle(records)).toEqual(NONE)
      expect(world.row('a1')['obShard']).toBe(`R${shard}`)
    },
  )

  it('is the same for a record that names another Region, as none of the mapping does', async () => {
    const world = setUpRelay()
    const shard = String(outboxItem('a', 'a1')['obShard'])
    const [record] = world.write(['a1'], { obShard: shard.replace('eu-west-1', 'us-east-1') })
    world.answer = each(() => REFUSED)
    expect(await world.handle(record === undefined ? [] : [record])).toEqual(NONE)
    // It is the other Region's.
    expect(world.row('a1')['obShard']).toBe(shard.replace('eu-west-1', 'us-east-1'))
    expect(world.sent()).toEqual([])
  })
})
