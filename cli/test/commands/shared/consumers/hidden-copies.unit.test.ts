import { type Message, ReceiveMessageCommand } from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import { listLetters } from '../../../../commands/list/list-letters.js'
import { lettersReport } from '../../../../commands/list/report.js'
import { UNATTENDED } from '../../../../commands/operation.js'
import { dead, group, setUpDeadLetters, versioned } from './set-up.js'

const SKIPPED = { code: 1, out: expect.stringMatching(/skipped .* run it again in a few minutes/) }
const longGroup = () => group(25).map((id) => dead(id))

describe.each(['drop', 'redrive'])('%s with the ID of a letter in the bucket', (command) => {
  function setUp(...args: Parameters<typeof setUpDeadLetters>) {
    const setup = setUpDeadLetters(...args)
    const run = (id: string) =>
      command === 'drop' ? setup.runDrop([id], { yes: true }) : setup.redrive([id])
    return { ...setup, run }
  }

  describe.each([true, false])('(FIFO: %s)', (isFifo) => {
    /** The keeper has received `b1` and copied it. */
    function setUpMove(others: Message[] = []) {
      const letter = dead('b1')
      const setup = setUp([letter, ...others], [letter], { isFifo })
      setup.hidden.add(letter)
      return setup
    }

    it.each(['killed', 'done'])(
      'leaves it during a move, and removes it once the keeper is %s',
      async (end) => {
        const { run, hidden, queued, stillDead, sent } = setUpMove()
        expect(await run('b1')).toMatchObject(SKIPPED)
        expect(sent).toEqual([])
        hidden.clear()
        if (end === 'done') queued.pop()
        expect((await run('b1')).code).toBe(0)
        expect(stillDead()).toEqual([])
      },
    )

    it('leaves it during a move, among many other letters', async () => {
      expect(await setUpMove(longGroup()).run('b1')).toMatchObject(SKIPPED)
    })

    it('leaves it if SQS still counts the hidden copy as waiting', async () => {
      const { run, lagCount } = setUpMove()
      lagCount(1)
      expect(await run('b1')).toMatchObject(SKIPPED)
    })

    it('removes it if SQS only counts a message that is gone', async () => {
      const { run, lagCount } = setUp([], [dead('b1')], { isFifo })
      lagCount(1)
      expect((await run('b1')).code).toBe(0)
    })

    it('removes it if its copy is in sight, although another letter is hidden', async () => {
      const { run, stillDead, keep } = setUpMove([dead('a1')])
      keep(dead('a1'))
      expect((await run('a1')).code).toBe(0)
      expect(stillDead()).toEqual(['b1', 'b1'])
    })
  })

  it.each(['a0', 'b1'])(
    'removes %s beside a long FIFO group, whose first ten still count as hidden',
    async (id) => {
      const { run, hooks, lagCount } = setUp(longGroup(), [dead(id)])
      hooks.onReceive = () => lagCount(15, 10)
      expect((await run(id)).code).toBe(0)
    },
  )

  it('leaves it if its copy may be behind the letters that SQS shows of its FIFO group', async () => {
    const copies = [dead('b1'), dead('b2')]
    const { run } = setUp([...longGroup().slice(0, 9), ...copies], copies)
    expect(await run('b2')).toMatchObject(SKIPPED)
  })

  it('removes it beside a queue that is too long to read, unless a message is hidden', async () => {
    const setUpLong = () => setUp(longGroup(), [dead('b1')], { isFifo: false }, { maxRead: 10 })
    expect((await setUpLong().run('b1')).out).not.toMatch(/skipped +\S+ +the queue may/)
    const { run, hidden, queued } = setUpLong()
    hidden.add(queued.at(-1) as Message)
    expect(await run('b1')).toMatchObject(SKIPPED)
  })

  it('removes it if SQS still counts the letters that the last command read', async () => {
    const { run, lagCount } = setUp(longGroup(), [dead('b1')])
    lagCount(15, 10)
    expect((await run('b1')).code).toBe(0)
  })

  it('leaves it if the queue cannot be read', async () => {
    const { run, sqs } = setUp([], [dead('b1')])
    sqs.on(ReceiveMessageCommand, { QueueUrl: 'dead' }).rejects(new Error('throttled'))
    expect(await run('b1')).toMatchObject(SKIPPED)
  })
})

describe.each(['killed', 'done'])('during a move, and once the keeper is %s,', (end) => {
  type Setup = ReturnType<typeof setUpDeadLetters>
  const aggregate = { aggregateType: 'Order', aggregateId: 'b' }

  it.each([
    ['drop --all', ({ runDrop }: Setup) => runDrop([], { all: true, yes: true })],
    ['drop --aggregate', ({ runDrop }: Setup) => runDrop([], { aggregate, yes: true })],
    ['redrive --all', ({ redrive }: Setup) => redrive()],
  ])('%s first fails, and then leaves nothing', async (_, run) => {
    const letter = versioned('b1')
    const setup = setUpDeadLetters([letter], [letter])
    setup.hidden.add(letter)
    expect((await run(setup)).code).toBe(1)
    setup.hidden.clear()
    if (end === 'done') setup.queued.pop()
    expect((await run(setup)).code).toBe(0)
    expect(setup.stillDead()).toEqual([])
  })

  it('list shows the letter once, and is first incomplete', async () => {
    const letter = dead('b1')
    const { source, hidden, queued } = setUpDeadLetters([letter], [letter])
    const list = async () =>
      lettersReport(await listLetters(source, { status: 'dead', limit: 10 }).select(UNATTENDED)).json
    hidden.add(letter)
    expect(await list()).toMatchObject({ events: [{ eventId: 'b1' }], complete: false })
    hidden.clear()
    if (end === 'done') queued.pop()
    expect(await list()).toMatchObject({ events: [{ eventId: 'b1' }], complete: true })
  })
})

it('drop --all reports a hidden copy that returns while it waits for the count', async () => {
  const letter = dead('b1')
  const { runDrop, hidden, lagCount, hooks, clock, stillDead } = setUpDeadLetters([letter], [letter])
  const start = clock.now()
  hidden.add(letter)
  lagCount(1)
  hooks.onReceive = () => {
    if (clock.now() - start < 60_000) return
    hidden.clear()
    hooks.onReceive = () => undefined
  }
  const dropAll = () => runDrop([], { all: true, yes: true })
  expect(await dropAll()).toMatchObject({ code: 1, out: expect.stringContaining('1 left: run it again') })
  expect((await dropAll()).code).toBe(0)
  expect(stillDead()).toEqual([])
})
