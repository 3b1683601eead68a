/** How long an error may take to pass through its callers' `catch` and `finally` blocks. Milliseconds. */
const WATCHED_FOR = 1_000

const waiting = new Map<() => void, NodeJS.Timeout>()

/**
 * Calls `report` if an error goes uncaught in the next moment, before the process ends. Any error counts, because a
 * caller may wrap it, and only the first of several gets that far. It does not change what happens to the error.
 */
export function ifUncaught(report: () => void): void {
  if (waiting.size === 0) {
    process.on('uncaughtExceptionMonitor', reportAll)
    // A runtime may have a listener that ends the process. Without one, as in Lambda's newest runtime, a rejection
    // becomes an uncaught exception, and must stay one.
    if (process.listenerCount('unhandledRejection') > 0)
      process.prependListener('unhandledRejection', reportAll)
  }
  waiting.set(report, setTimeout(() => forget(report), WATCHED_FOR).unref())
}

function reportAll(): void {
  for (const report of waiting.keys()) {
    forget(report)
    report()
  }
}

function forget(report: () => void): void {
  clearTimeout(waiting.get(report))
  waiting.delete(report)
  if (waiting.size > 0) return
  // A test runner ignores a rejection while it sees another listener.
  process.off('unhandledRejection', reportAll)
  process.off('uncaughtExceptionMonitor', reportAll)
}
