// npm runs a script in a shell, and passes SIGTERM on to that shell only. Some shells then exit and leave their child
// running. The usual remedy is `exec`, which Windows lacks. So long-running scripts preload this file, which passes the
// signal on once the shell is gone.

/** Milliseconds. Short enough that the CLI treats this signal and one sent to the whole process group as one. */
const INTERVAL = 250

const shell = process.ppid
const watch = setInterval(() => {
  if (process.ppid === shell) return
  clearInterval(watch)
  process.kill(process.pid, 'SIGTERM')
}, INTERVAL).unref()
