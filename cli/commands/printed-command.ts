// Prints the commands that our messages suggest. A pasted command must reach the same outbox as the running one, so it
// repeats the flags that chose that outbox. Messages are written in every layer, so the flags travel in the async context.

import { AsyncLocalStorage } from 'node:async_hooks'
import type { OperateOptions } from './options.js'
import { shellWord } from './text.js'

type TargetOption = Exclude<keyof OperateOptions, 'json'>

const TARGET_FLAGS: Readonly<Record<TargetOption, string>> = {
  stack: '--stack',
  outbox: '--outbox',
  region: '--region',
  endpointUrl: '--endpoint-url',
  local: '--local',
  table: '--table',
  partitionKey: '--partition-key',
  sortKey: '--sort-key',
  ttlAttribute: '--ttl-attribute',
  bus: '--bus',
  deadLetterQueue: '--dead-letter-queue',
  redriveQueue: '--redrive-queue',
  relayFailureQueue: '--relay-failure-queue',
  relayMapping: '--relay-mapping',
}

const runningTarget: AsyncLocalStorage<OperateOptions> = new AsyncLocalStorage()

/** Commands that `work` prints repeat these options. With `--json` they don't, because scripts add their own. */
export function withCommandTarget<Result>(options: OperateOptions, work: () => Result): Result {
  return runningTarget.run(options.json ? {} : options, work)
}

/**
 * Call it while the command runs, not in a module's constant.
 *
 * @param words what follows `outbox`. Quote each value with `shellWord`.
 */
export function outboxCommand(
  words: string,
  target: OperateOptions = runningTarget.getStore() ?? {},
): string {
  const flags = Object.entries(TARGET_FLAGS).flatMap(([name, flag]) => {
    const value = target[name as TargetOption]
    if (value === undefined) return []
    return value === true ? [flag] : [flag, shellWord(value)]
  })
  return ['outbox', words, ...flags].join(' ')
}

/** `outboxCommand` in backticks, for use in a sentence. */
export function inlineCommand(words: string): string {
  return `\`${outboxCommand(words)}\``
}
