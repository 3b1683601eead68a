import { describe, expect, it } from 'vitest'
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
