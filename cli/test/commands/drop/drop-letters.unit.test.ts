import { describe, expect, it } from 'vitest'
import { eventBridgeEvent } from '../../../../lib/testing/index.js'
import { payment } from '../../../../test/support/events.js'
import { START } from '../../../../test/support/fake-clock.js'
import { dead, group, setUpDeadLetters } from '../shared/consumers/set-up.js'

describe("dropping a consumer's dead letters", () => {
  it('leaves what a FIFO group hides behind its first ten, says so before it asks, and fails', async () => {
    const { drop, stillDead, notes } = setUpDeadLetters(group(35).map((id) => dead(id)))
    const questions: string[] = []
    const result = await drop(async (question) => (questions.push(question) ? 'y' : ''))
    expect(result).toMatchObject({ code: 1, records: 10 })
    expect(result.out.match(/^a\d+/gm)).toEqual(group(10))
    expect(result.out).toContain('skipped  a11  it was hidden when the plan was made: run it again')
    expect(notes).toContain('About 25 more cannot be listed yet. This run does not drop them.')
    expect(notes.at(-1)).toMatch(/^There may be more dead letters: did not see about 15 messages/)
    expect(questions).toEqual([expect.stringMatching(/^Drop 10 dead letters of Mail for good\?/)])
    expect(stillDead()).toEqual(group(35).slice(10))
  })

  it.each([
    [10, [0]],
    [11, [1, 0]],
    [25, [1, 1, 0]],
  ])('succeeds with a FIFO group of %i only in the run that empties it', async (count, codes) => {
    const { runDrop, stillDead } = setUpDeadLetters(group(count).map((id) => dead(id)))
    for (const code of codes) expect((await runDrop([], { all: true, yes: true })).code).toBe(code)
    expect(stillDead()).toEqual([])
  })

  it('leaves a named event that shows only after another one is dropped', async () => {
    const { runDrop, stillDead } = setUpDeadLetters(group(11).map((id) => dead(id)))
    expect(await runDrop(['a1', 'a11'], { yes: true })).toMatchObject({ code: 1, records: 1 })
    expect(stillDead()).toEqual(group(11).slice(1))
  })

  it('leaves a letter that another reader had hidden', async () => {
    const other = dead('b1')
    const { drop, hidden, stillDead } = setUpDeadLetters([dead('a1'), other], [], { isFifo: false })
    hidden.add(other)
    expect((await drop(async () => (hidden.delete(other) ? 'y' : ''))).code).toBe(1)
    expect(stillDead()).toEqual(['b1'])
  })

  it('counts the letters behind the first ten in a dry run, and fails', async () => {
    const { drop, notes } = setUpDeadLetters(group(14).map((id) => dead(id)))
    expect(await drop(undefined, true)).toMatchObject({
      code: 1,
      out: expect.stringContaining('10 would be dropped, 0 skipped'),
    })
    expect(notes.at(-1)).toContain('did not see about 4 messages')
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
    expect(stillDead()).toEqual(['a11', 'b1'])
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

  it('does not warn of an event that no outbox sent', async () => {
    const { drop, notes } = setUpDeadLetters([from('aws.s3', 'a1', { detail: {} })])
    await drop(async () => 'y')
    expect(warnedSources(notes)).toEqual([])
  })
})
