import { PassThrough, Writable } from 'node:stream'
import { describe, expect, it, vi } from 'vitest'
import { processTerminal, terminalQuestion } from '../../lib/cli/terminal.js'

/** Like a process's stdout, this stream stays usable after an error, and emits each error. */
class Output extends Writable {
  readonly lines: string[] = []
  failure: NodeJS.ErrnoException | undefined

  constructor() {
    super({ decodeStrings: false, autoDestroy: false })
  }

  override _write(text: string, _: string, done: (error?: Error | null) => void): void {
    if (this.failure === undefined) this.lines.push(text)
    done(this.failure)
  }
}

function setUp() {
  const stdout = new Output()
  const stderr = new Output()
  const onClosed = vi.fn()
  const closed = new Promise<void>((resolve) => {
    onClosed.mockImplementation(resolve)
  })
  return {
    stdout,
    stderr,
    onClosed,
    closed,
    terminal: processTerminal({ stdin: {}, stdout, stderr }, onClosed),
  }
}

const failure = (code: string): NodeJS.ErrnoException => Object.assign(new Error(code), { code })

describe('processTerminal', () => {
  it('writes results to stdout and messages to stderr', () => {
    const { stdout, stderr, terminal } = setUp()
    terminal.out('a')
    terminal.error('b')
    expect([stdout.lines, stderr.lines, terminal.isClosed?.()]).toEqual([['a\n'], ['b\n'], false])
  })

  it.each([
    ['a pipe without a reader', 'EPIPE'],
    ['a terminal that was closed', 'EIO'],
  ])('discards output to %s, and calls `onClosed` once', async (_, code) => {
    const { stdout, stderr, onClosed, closed, terminal } = setUp()
    stdout.failure = failure(code)
    terminal.out('a')
    await closed
    terminal.out('b')
    terminal.error('c')
    expect([stderr.lines, terminal.isClosed?.(), terminal.isCut()]).toEqual([['c\n'], true, false])
    expect(onClosed).toHaveBeenCalledOnce()
  })

  it('calls `onClosed` when stderr is closed, and keeps writing to stdout', async () => {
    const { stdout, stderr, closed, terminal } = setUp()
    stderr.failure = failure('EPIPE')
    terminal.error('a')
    await closed
    terminal.error('b')
    terminal.out('c')
    expect([stdout.lines, terminal.isClosed?.()]).toEqual([['c\n'], false])
  })

  it('reports any other write error on stderr', async () => {
    const { stdout, stderr, closed, terminal } = setUp()
    stdout.failure = failure('ENOSPC')
    terminal.out('a')
    await closed
    expect(stderr.lines).toEqual(['The output could not be written: ENOSPC\n'])
    expect(terminal.isCut()).toBe(true)
  })
})

it.each([
  ['an answer', 'yes\r', 'yes'],
  ['Ctrl-C', '\u0003', ''],
  ['Ctrl-D', '\u0004', ''],
])('terminalQuestion handles %s', async (_, keys, answer) => {
  const input = new PassThrough()
  const output = new PassThrough()
  const answered = terminalQuestion('Do it? ', { input, output })
  input.write(keys)
  expect(await answered).toBe(answer)
  expect(String(output.read())).toContain('Do it? ')
})
