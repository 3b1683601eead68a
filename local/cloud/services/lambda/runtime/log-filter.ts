// With the JSON log format, Lambda drops what a function logs below its application log level.
// https://docs.aws.amazon.com/lambda/latest/dg/monitoring-cloudwatchlogs-log-level.html

const LEVELS: readonly string[] = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL']
const INFO: number = LEVELS.indexOf('INFO')
const CONSOLE_LEVELS = {
  trace: 'TRACE',
  debug: 'DEBUG',
  log: 'INFO',
  info: 'INFO',
  warn: 'WARN',
  error: 'ERROR',
} as const
const RFC_3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i

/** Returns a function that gives the part of an output that Lambda keeps. Call this before the function's code loads. */
export function installLogFilter(): (text: string) => string {
  if (process.env['AWS_LAMBDA_LOG_FORMAT'] !== 'JSON') return (text) => text
  const lowest = rankOf(process.env['AWS_LAMBDA_LOG_LEVEL'])
  // What `console` writes has the level of its method, whatever the text says.
  let ofConsole: number | undefined
  for (const [name, level] of Object.entries(CONSOLE_LEVELS)) {
    const method = Reflect.get(console, name)
    Reflect.set(console, name, (...values: unknown[]) => {
      const outer = ofConsole
      ofConsole ??= rankOf(level)
      try {
        method(...values)
      } finally {
        ofConsole = outer
      }
    })
  }
  return (text) =>
    text
      .split(/(?<=\n)/)
      .filter((line) => (ofConsole ?? rankOfLine(line)) >= lowest)
      .join('')
}

/** Any other line counts as INFO, unless it is JSON with both a level and a timestamp. */
function rankOfLine(line: string): number {
  try {
    const { level, timestamp, time } = JSON.parse(line)
    return RFC_3339.test(timestamp ?? time) ? rankOf(level) : INFO
  } catch {
    return INFO
  }
}

function rankOf(level: unknown): number {
  const rank = LEVELS.indexOf(String(level).toUpperCase())
  return rank === -1 ? INFO : rank
}
