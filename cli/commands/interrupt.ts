/**
 * Aborted when this process's output is closed. We cannot use SIGPIPE: after a process removes its listener, the next
 * SIGPIPE kills it.
 */
export const output: AbortController = new AbortController()

/**
 * Runs work that stops cleanly on Ctrl-C, SIGTERM, a closed terminal or closed output. The work checks after each step
 * whether to continue. A second Ctrl-C or SIGTERM ends the process immediately. The other two never do, because they
 * can accompany a signal.
 *
 * @param closed aborted when the output is closed, which can happen before the work begins
 */
export async function interruptible<T>(
  work: (isInterrupted: () => boolean, signal: AbortSignal) => Promise<T>,
  closed: AbortSignal = output.signal,
): Promise<T> {
  const { promise, stop } = untilInterrupted()
  const controller = new AbortController()
  const interrupt = (): void => controller.abort(new Error('The run was interrupted.'))
  if (closed.aborted) interrupt()
  void promise.then(interrupt)
  process.on('SIGHUP', interrupt)
  closed.addEventListener('abort', interrupt)
  try {
    return await work(() => controller.signal.aborted, controller.signal)
  } finally {
    closed.removeEventListener('abort', interrupt)
    process.off('SIGHUP', interrupt)
    stop()
  }
}

const SIGNALS = ['SIGINT', 'SIGTERM'] as const

/** The usual exit code after Ctrl-C: 128 plus the number of SIGINT. */
const INTERRUPTED = 130

/** Signals this close together count as one Ctrl-C, because the terminal sends it and npm forwards it. Milliseconds. */
const ONE_KEYSTROKE = 1_000

interface Interruption {
  /** Resolves at the first ctrl-C or SIGTERM. */
  readonly promise: Promise<void>
  readonly stop: () => void
}

/** Starts listening for signals. The first one asks for a clean stop, and a second one ends the process immediately. */
export function untilInterrupted(): Interruption {
  let stop = (): void => {}
  const promise = new Promise<void>((resolve) => {
    let askedAt: number | undefined
    const onSignal = (): void => {
      const now = performance.now()
      if (askedAt !== undefined && now - askedAt > ONE_KEYSTROKE) process.exit(INTERRUPTED)
      askedAt ??= now
      resolve()
    }
    for (const signal of SIGNALS) process.on(signal, onSignal)
    stop = () => {
      for (const signal of SIGNALS) process.off(signal, onSignal)
    }
  })
  return { promise, stop }
}
