import { describe, expect, it } from 'vitest'
import { eventBridgeEvent } from '../../../../lib/testing/index.js'
import { payment } from '../../../../test/support/events.js'
import { START } from '../../../../test/support/fake-clock.js'
import { dead, group, setUpDeadLetters } from '../shared/consumers/set-up.js'

describe("dropping a consumer's dead letters", () => {
  it('works through a FIFO group past the first ten, and says so before it asks', async () => {
    const { drop, stillDead } = setUpDeadLetters(group(35).map((id) => dead(id)))
    const questions: string[] = []
    const result = await drop(async (question) => (questions.push(question) ? 'y' : ''))
    expect(result).toMatchObject({ code: 0, records: 35 })
    expect(result.out.match(/^a\d+/gm)).toEqual(group(35))
    expect(result.out).toMatch(/\n35 dropped, 0 skipped, 0 failed, 0 missing$/)
    expect(questions).toEqual([expect.stringMatching(/Drop 10 .* about 25 more/)])
    expect(stillDead()).toEqual([])
  })

  it('counts the letters behind the first ten in a dry run', async () => {
    const { out } = await setUpDeadLetters(group(14).map((id) => dead(id))).drop(undefined, true)
    expect(out).toContain('10 would be dropped, and those that match among about 4 more')
  })

  it('leaves a letter that died while the user was asked', async () => {
    const { drop, stillDead, queued } = setUpDeadLetters(group(12).map((id) => dead(id)))
    const young = dead('b1')
    const { out } = await drop(async () => {
      // Another letter leaves meanwhile, so the queue's length does not reveal the new one.
      queued.splice(-1, 1, {
        ...young,
        Attributes: { ...young.Attributes, SentTimestamp: String(START + 1) },
      })
      return 'y'
    })
    expect(out).toContain('skipped  b1  it died during this run')
    expect(stillDead()).toEqual(['b1'])
  })
})

describe('dropping dead letters of a source that the outbox does not list', () => {
  function from(source: string, eventId: string, changes: object = {}) {
    const envelope = eventBridgeEvent(payment(eventId))
    return { ...dead(eventId), Body: JSON.stringify({ ...envelope, source, ...changes }) }
  }
  const setUp = () =>
    setUpDeadLetters([from('shop', 'a1'), from('stock', 'b1'), from('stock', 'c1'), from('billing', 'd1')])
  const warnedSources = (notes: string[]) =>
    notes.flatMap((note) => /^Warning: .* source (\w+)/.exec(note)?.[1] ?? []).sort()

  it('warns of each source before it asks, and gives the repair', async () => {
    const { drop, notes } = setUp()
    let shown: string[] = []
    await drop(async () => {
      shown = [...notes]
      return 'n'
    })
    expect(warnedSources(shown)).toEqual(['billing', 'stock'])
    expect(shown.join('\n')).toMatch(
      /verify --resend.*outbox drop <eventId> --aggregate <Type\/id> --consumer Mail/s,
    )
  })

  it('warns with --yes and --json too, and drops them', async () => {
    const { runDrop, notes, stillDead } = setUp()
    const { code, out } = await runDrop([], { all: true, yes: true, json: true })
    expect(warnedSources(notes)).toEqual(['billing', 'stock'])
    expect([code, JSON.parse(out), stillDead()]).toEqual([0, expect.any(Object), []])
  })

  it('warns afterwards of a source that was behind the first ten of a FIFO group', async () => {
    const { drop, notes } = setUpDeadLetters([
      ...group(10).map((id) => from('stock', id)),
      from('billing', 'a11'),
    ])
    await drop(async () => 'y')
    expect(warnedSources(notes)).toEqual(['billing', 'stock'])
  })

  it('does not warn of an event that no outbox sent', async () => {
    const { drop, notes } = setUpDeadLetters([from('aws.s3', 'a1', { detail: {} })])
    await drop(async () => 'y')
    expect(warnedSources(notes)).toEqual([])
  })
})
