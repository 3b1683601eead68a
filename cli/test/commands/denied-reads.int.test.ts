// Runs each command once to learn its reads, and then once more for each of those reads, with that read denied.

import { expect, it } from 'vitest'
import { AwsError } from '../../../local/cloud/core/errors.js'
import { order, setUp } from './verify/set-up.js'

const { cloud, cli, publish } = await setUp({ archive: true }, [
  { name: 'Shipping', types: ['Placed'], order: 'fromFirst' },
])
const [handled, dead] = [order('Placed', 'good', 1), order('Placed', 'bad', 1, { isBad: true })]
await publish(handled, dead)
await cloud.clock.advance('3m')

const READ = /^(Get|BatchGet|List|Describe|Query|Scan|Receive|Head)/

/** Runs a command as the administrator, and returns its exit code and its reads. */
async function run(words: string, denied?: string) {
  const reads = new Set<string>()
  const stop = cloud.intercept(({ service, operation, caller }, next) => {
    const action = `${service}:${operation}`
    // Anyone may ask who they are.
    if (caller.environmentId !== undefined || !READ.test(operation) || service === 'sts') return next()
    reads.add(action)
    if (action !== denied) return next()
    throw new AwsError('AccessDeniedException', `User: you is not authorized to perform: ${action}`, 403)
  })
  const result = await cli(words.split(' ')).finally(stop)
  return { ...result, reads: [...reads].sort() }
}

// The bus and the outbox's variables lead to the app's own consumers. These two calls look for other apps' stacks.
const [STACK_SEARCH, ALARMS] = ['cloudformation:DescribeStackResources', 'cloudwatch:DescribeAlarms']
// A listing, the index's queries and a named consumer's stack give the same answers.
const [MAPPING, SCAN, TARGETS] = ['lambda:GetEventSourceMapping', 'dynamodb:Scan', 'events:ListTargetsByRule']

it.each<[command: string, harmless: string[]]>([
  ['status', [STACK_SEARCH, ALARMS, SCAN, MAPPING]],
  ['history Order/good', [STACK_SEARCH, ALARMS]],
  // GetItem gives the same answers.
  ['verify', [STACK_SEARCH, 'dynamodb:BatchGetItem']],
  ['list --status published --aggregate Order/good', []],
  ['list --status dead --consumer Shipping', []],
  ['show HANDLED --aggregate Order/good', []],
  ['show DEAD --consumer Shipping', []],
  ['redrive --all --dry-run --json', []],
  ['redrive --consumer Shipping --all --dry-run', []],
  ['drop --consumer Shipping --all --dry-run', []],
  ['drop --history', []],
  ['skip Order/bad --consumer Shipping --to 2 --force --dry-run', []],
  ['replay --aggregate Order/good --dry-run', []],
  ['replay --since 1h --to Shipping --dry-run', [STACK_SEARCH, ALARMS, TARGETS, MAPPING]],
  ['replay --history', []],
  ['recover Shipping --dry-run', [STACK_SEARCH, ALARMS]],
  ['erase Order/good --dry-run', [STACK_SEARCH]],
  ['archive ls', []],
  ['orphans list', []],
  // The alarms, and the bucket for `resume`, are only for hints.
  ['pause --dry-run', [ALARMS, MAPPING]],
  ['resume --consumer Shipping --dry-run', [STACK_SEARCH, ALARMS, MAPPING, 's3:ListObjectsV2']],
  // `grantOperate` does not allow reading a function's concurrency, which can only give a warning.
  ['doctor', [STACK_SEARCH, MAPPING, 'lambda:GetFunctionConcurrency']],
])('`%s` fails if it is denied a read, other than %j', async (command, harmless) => {
  const words = command.replace('HANDLED', handled.eventId).replace('DEAD', dead.eventId)
  // A dead letter is a problem for `doctor`, which comes last.
  if (command === 'doctor') await run('drop --consumer Shipping --all --yes')
  const { code, out, error, reads } = await run(words)
  expect(code, out + error).toBe(0)
  const passed: string[] = []
  for (const action of reads) if ((await run(words, action)).code === 0) passed.push(action)
  expect(passed).toEqual(harmless)
})
