import { PassThrough, Writable } from 'node:stream'
import { describe, expect, it, vi } from 'vitest'
import { runCli } from '../../../test/support/cli/run-cli.js'
import * as findOutbox from '../../commands/shared/aws/find-outbox.js'
import { withOutbox } from '../../commands/shared/with-outbox.js'
import {
  confirmed,
  escapingTerminal,
  processTerminal,
  progress,
  terminalQuestion,
} from '../../commands/terminal.js'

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

it.each([
  ['a terminal', true, ['half\n']],
  ['a file', undefined, []],
])('`progress` prints only to a terminal: stderr is %s', (_, isTTY, lines) => {
  const stderr = Object.assign(new Output(), { isTTY })
  const terminal = escapingTerminal(processTerminal({ stdin: {}, stdout: new Output(), stderr }, vi.fn()))
  let now = 0
  const report = progress(terminal, { now: () => now, sleep: async () => undefined })
  now = 5_000
  report(() => 'half')
  expect(stderr.lines).toEqual(lines)
})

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
  const output = new Output()
  const answered = terminalQuestion('Do it? ', { input, output })
  input.write(keys)
  expect(await answered).toBe(answer)
  expect(output.lines.join('')).toContain('Do it? ')
})

it('escapes control characters in questions and error messages', async () => {
  const asked: string[] = []
  const ask = async (question: string): Promise<string> => {
    asked.push(question)
    return ''
  }
  await confirmed({ out: vi.fn(), error: vi.fn(), ask }, 'Redrive \u001b]0;a\u0007', {})
  const error = vi.fn()
  const aws = async (): Promise<never> => {
    throw new Error('of AWS \u009b2J')
  }
  const finding = vi.spyOn(findOutbox, 'findOutbox').mockImplementation(aws)
  await withOutbox({ stack: 'Shop', region: 'us-east-1' }, { out: vi.fn(), error }, vi.fn())
  finding.mockRestore()
  expect([...asked, ...error.mock.calls.flat()]).toEqual([
    'Redrive \\u001b]0;a\\u0007? [y/N] ',
    'Error: of AWS \\u009b2J',
  ])
})

it('escapes whatever a command prints, even if the command forgot to', async () => {
  const { error } = await runCli(['list', '--limit', '\u001b[2J\u202e1'])
  expect(error).toContain('\\u001b[2J\\u202e1')
})

it("keeps only the colours and line breaks of a function's log", () => {
  const out = vi.fn()
  escapingTerminal({ out, error: out }, { keepColours: true }).out('\u001b[31mred\u001b[0m\r\n\t\u001b[2J')
  expect(out).toHaveBeenCalledWith('\u001b[31mred\u001b[0m\n\t\\u001b[2J')
})
