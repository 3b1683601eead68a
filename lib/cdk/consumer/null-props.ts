import { isPlainObject } from '../../util/json.js'

/**
 * The props for which `null` means "left out". JavaScript apps and JSON files write it, and the types cannot stop them.
 * Other props either handle `null` themselves, or refuse it by name.
 */
const NULLABLE: ReadonlySet<string> = new Set([
  'filter',
  'queue',
  'rule',
  'backlogAlarmAfter',
  'encryptionKey',
  'visibilityTimeout',
  'maxBatchingWindow',
  'maxConcurrency',
  'inbox.table',
  'inbox.ttl',
  'retry.giveUpAfter',
  'retry.backoffBase',
  'retry.backoffCap',
  'retry.keepDeadLettersFor',
  'hold.deadline',
  'hold.retryAfter',
])

const NESTED: readonly string[] = ['inbox', 'retry', 'hold']

/** Returns the same object if it has no such `null`. */
export function withoutNulls<Props extends object>(props: Props, prefix = ''): Props {
  const changes = Object.entries(props ?? {}).flatMap(([name, value]): [string, unknown][] => {
    if (value === null && NULLABLE.has(prefix + name)) return [[name, undefined]]
    if (!NESTED.includes(prefix + name) || !isPlainObject(value)) return []
    const members = withoutNulls(value, `${name}.`)
    return members === value ? [] : [[name, members]]
  })
  return changes.length === 0 ? props : { ...props, ...Object.fromEntries(changes) }
}
