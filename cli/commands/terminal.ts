import { AsyncLocalStorage } from 'node:async_hooks'
import { createInterface } from 'node:readline/promises'
import type { Writable } from 'node:stream'
import type { Clock } from '../../lib/util/clock.js'
import { CliError } from './errors.js'
import { printable, printableLines } from './text.js'

/** A command's input and output. */
export interface Terminal {
  /** Prints one line of the result. */
  readonly out: (line: string) => void
  /** Prints one line about an error or about progress. */
  readonly error: (line: string) => void
  /** Whether the output is closed, so that a command that only prints can stop. If absent, it never closes. */
  readonly isClosed?: () => boolean
  /** Whether `error` goes to a file or a pipe, where lines of progress would only bury the messages. */
  readonly isRedirected?: boolean
  /** Asks the user, and returns an empty answer if they cancel. Absent without an interactive terminal. */
  readonly ask?: (question: string) => Promise<string>
}

/** The exit codes, which scripts can rely on. */
export const EXIT_CODE = {
  done: 0,
  failed: 1,
  /** An unknown command or option, or a malformed value. */
  usage: 2,
} as const

export type ExitCode = (typeof EXIT_CODE)[keyof typeof EXIT_CODE]

interface ProcessStreams {
  readonly stdin: { readonly isTTY?: boolean }
  readonly stdout: Writable
  readonly stderr: Writable & { readonly isTTY?: boolean }
}

interface ProcessTerminal extends Terminal {
  /** Whether output was lost for a reason other than a closed reader, such as a full disk. */
  readonly isCut: () => boolean
}

/** The error codes for a pipe or terminal whose reader has gone. */
const NO_READER: ReadonlySet<string | undefined> = new Set([
  'EPIPE',
  'EIO',
  'ECONNRESET',
  'ERR_STREAM_DESTROYED',
])

/**
 * A terminal on a process's streams. If a stream closes, as in `outbox list | head`, the process keeps running and that
 * output is dropped.
 *
 * @param onClosed called once for each closed stream
 */
export function processTerminal(
  { stdin, stdout, stderr }: ProcessStreams,
  onClosed: () => void,
): ProcessTerminal {
  const closed = new Set<Writable>()
  let isCut = false
  const write = (stream: Writable, text: string): void => {
    if (!closed.has(stream)) stream.write(text)
  }
  for (const stream of [stdout, stderr])
    stream.on('error', ({ code, message }: NodeJS.ErrnoException) => {
      if (closed.has(stream)) return
      closed.add(stream)
      if (!NO_READER.has(code)) {
        isCut = true
        write(stderr, `The output could not be written: ${code ?? message}\n`)
      }
      onClosed()
    })
  return {
    out: (line) => write(stdout, `${line}\n`),
    error: (line) => write(stderr, `${line}\n`),
    isClosed: () => closed.has(stdout),
    isCut: () => isCut,
    isRedirected: !stderr.isTTY,
    ...(stdin.isTTY && stderr.isTTY ? { ask: (question: string) => terminalQuestion(question) } : {}),
  }
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: a colour code starts with the escape character
const COLOUR = /(\u001b\[[\d;]*m)/

/**
 * Escapes whatever a terminal would obey, in everything that a command prints. Line breaks pass, so text that must stay
 * on one line still needs `printable`.
 */
export function escapingTerminal(
  terminal: Terminal,
  { keepColours }: { readonly keepColours?: true } = {},
): Terminal {
  const escaped = (text: string): string =>
    text
      .split(COLOUR)
      .map((part) => (keepColours && COLOUR.test(part) ? part : printableLines(part)))
      .join('')
  return {
    ...terminal,
    out: (line) => terminal.out(escaped(line)),
    error: (line) => terminal.error(escaped(line)),
  }
}

interface PromptStreams {
  readonly input: NodeJS.ReadableStream
  readonly output: NodeJS.WritableStream
}

/** Asks the user without writing to stdout. Ctrl-C and Ctrl-D give an empty answer. */
export async function terminalQuestion(
  question: string,
  { input, output }: PromptStreams = { input: process.stdin, output: process.stderr },
): Promise<string> {
  using terminal = createInterface({ input, output, terminal: true })
  const closed = new Promise<string>((resolve) => {
    terminal.once('close', () => resolve(''))
  })
  // Ctrl-C rejects the question. After Ctrl-D it never settles, so we also wait for the interface to close.
  return await Promise.race([terminal.question(question).catch(() => ''), closed])
}

const runningPlace: AsyncLocalStorage<() => Promise<string>> = new AsyncLocalStorage()

/** Each confirmation that `work` asks for names this place: the account and Region that the change goes to. */
export function withConfirmationPlace<Result>(describe: () => Promise<string>, work: () => Result): Result {
  return runningPlace.run(describe, work)
}

/**
 * Asks for confirmation. Print the plan first, with `terminal.error`.
 *
 * @param question the text without a question mark, such as `Redrive 3 events`
 * @throws CliError when there is no interactive terminal and no `--yes`
 */
export async function confirmed(
  terminal: Terminal,
  question: string,
  { yes }: { readonly yes?: true },
): Promise<boolean> {
  if (yes === true) return true
  if (terminal.ask === undefined)
    throw new CliError(
      'Nothing was done, because there is no terminal to confirm in. Use --yes to go ahead, or --dry-run to preview',
    )
  const place = await runningPlace.getStore()?.()
  const answer = await terminal.ask(
    `${printable(place === undefined ? question : `${question} (${place})`)}? [y/N] `,
  )
  return /^y(es)?$/i.test(answer.trim())
}

/** Milliseconds. */
const INTERVAL = 5_000

/** Reports progress on stderr if that is a terminal, at most every five seconds. */
export function progress(terminal: Terminal, clock: Clock): (line: () => string) => void {
  let printedAt = clock.now()
  return (line) => {
    const now = clock.now()
    if (terminal.isRedirected || now - printedAt < INTERVAL) return
    printedAt = now
    terminal.error(printable(line()))
  }
}
