import { describe, expect, it } from 'vitest'
import { orderEvent } from '../verify/definitions.js'
import { type Deployed, order, setUp } from '../verify/set-up.js'

const BOOKS: Deployed = { name: 'Books', types: ['Placed'] }
const MAIL: Deployed = { name: 'Mail', types: ['Placed'], effects: 'outside' }
const CACHE: Deployed = { name: 'Cache', types: ['Placed'], effects: 'repeatable' }

const { cloud, assembly, cli, must, publish, purge, effects } = await setUp({}, [BOOKS, MAIL, CACHE])

async function replay(words: string, role = 'Shop/OnCall') {
  const result = await cli(['replay', ...words.split(' '), '--yes'], { role })
  await cloud.clock.advance('20s')
  return result
}

describe('a replay to one consumer', () => {
  it.each(['Books', 'Mail'])('fails and names --again if %s has handled every named event', async (name) => {
    const event = order('Placed', name, 1)
    await publish(event)
    const aggregate = `--aggregate Order/${name}`
    for (const flags of [
      `${aggregate} --include-old`,
      `--event ${event.eventId}`,
      `${aggregate} --dry-run`,
    ]) {
      const { code, out, error } = await replay(`--to ${name} ${flags}`)
      expect(code, flags).toBe(1)
      expect(error).toMatch(RegExp(`${name} has already handled every event that you named.*--again`))
      expect(error.match(/--again/g)).toHaveLength(1)
      expect(out).not.toContain('1 sent')
    }
  })

  it('sends what the consumer lacks of an aggregate', async () => {
    await publish(order('Placed', 'half', 1))
    await must('pause', '--consumer', 'Books')
    await publish(order('Placed', 'half', 2))
    await purge('Shop/Outbox/Books')
    await must('resume', '--consumer', 'Books')

    const { code, out, error } = await replay('--to Books --aggregate Order/half --json')
    expect(error).toContain("A handler with `onReplay: 'ignore'` discards replayed events")
    expect({ code, ...JSON.parse(out) }).toMatchObject({ code: 0, sent: 1, leftOut: { handled: 1 } })
    expect(await effects('Books', 'half')).toEqual([1, 2])
  })

  it('forces each named event that is not handled, and fails for an ID that it cannot find', async () => {
    const isBadUntil = cloud.clock.now() + 10_000
    const events = [1, 2, 3].map((version) =>
      order('Placed', 'named', version, version < 3 ? { isBadUntil } : {}),
    )
    await publish(...events)
    await cloud.clock.advance('10s')
    await must('drop', '--consumer', 'Books', '--all')
    const unknown = order('Placed', 'named', 4).eventId
    const flags = [...events.map(({ eventId }) => eventId), unknown].map((id) => `--event ${id}`).join(' ')

    const { code, out, error } = await replay(`--to Books ${flags} --json`)
    expect({ code, ...JSON.parse(out) }).toMatchObject({ code: 1, sent: 2, leftOut: { handled: 1 } })
    expect(error).toContain(`Found no delivered event with the ID ${unknown}`)
    expect((await effects('Books', 'named')).sort()).toEqual([1, 2, 3])
  })

  it('succeeds for a time range that is all handled, and says so', async () => {
    expect(await replay('--to Books --since 1h')).toMatchObject({
      code: 0,
      out: expect.stringMatching(/done: 0 sent.*\nLeft out: \d+ handled/),
      error: expect.stringContaining('use --again'),
    })
    expect((await replay('--to Books --since 1h --dry-run')).error).toContain('use --again')
  })

  it('runs a handled event again without an inbox, but not under other `effects`', async () => {
    const event = order('Placed', 'again', 1)
    await publish(event)
    await cloud.deploy(assembly([{ ...BOOKS, effects: 'outside' }, MAIL, CACHE]))
    expect(await replay('--to Cache --aggregate Order/again')).toMatchObject({ code: 0 })
    for (const flags of ['--aggregate Order/again', `--event ${event.eventId}`])
      expect(await replay(`--to Books ${flags}`)).toMatchObject({ code: 1 })
    expect([await effects('Cache', 'again'), await effects('Books', 'again')]).toEqual([[1, 1], [1]])
  })
})

it('counts a waiting timer as not delivered only if the replay selects it', async () => {
  const availableAt = new Date(cloud.clock.now() + 7 * 86_400_000)
  const placed = order('Placed', 'timed', 1)
  await publish(placed, orderEvent('Reminded').create({ aggregateId: 'timed', data: {}, availableAt }))

  for (const [flags, unpublished] of [
    ['--from rows --since 1h --type Placed', 0],
    [`--aggregate Order/timed --event ${placed.eventId}`, 0],
    ['--since 1h --to Mail', 0],
    ['--from rows --since 1h --type Reminded', 1],
    ['--aggregate Order/timed', 1],
  ])
    for (const mode of ['--json', '--json --dry-run'])
      expect(JSON.parse((await replay(`${flags} ${mode}`)).out), `${flags} ${mode}`).toMatchObject({
        unpublished,
      })
})
