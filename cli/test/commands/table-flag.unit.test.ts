import { expect, it } from 'vitest'
import { runCli } from '../../../test/support/cli/run-cli.js'

const run = (line: string) =>
  runCli(`${line} --region us-east-1 --endpoint-url http://127.0.0.1:9`.split(' '))

const refusal = (why: string) => ({ code: 2, out: '', error: expect.stringContaining(why) })

it.each([
  'redrive --all',
  'drop --all',
  'skip Order/1 --consumer Mail --to 2',
  'pause',
  'resume',
  'replay --since 1h',
  'recover Mail',
  'takeover --from eu-west-1',
  'orphans list',
  'verify',
])('`%s` has no --table', async (command) => {
  expect(await run(`${command} --stack Shop --table staging`)).toEqual(refusal("unknown option '--table'"))
})

it.each(['status', 'list', 'show e1', 'history Order/1', 'erase Order/1', 'archive ls', 'archive cat'])(
  "`%s` does not combine a stack with another outbox's table",
  async (command) => {
    expect(await run(`${command} --stack Shop --table staging`)).toEqual(
      refusal('Leave out --table or --stack'),
    )
  },
)

it.each([
  ['list --status dead --consumer Mail', "cannot be used with option '--consumer"],
  ['show e1 --consumer Mail', "cannot be used with option '--consumer"],
  ['archive ls --bucket events', '--table needs --bucket and --outbox'],
  ['archive cat --outbox Shop-Outbox', '--table needs --bucket and --outbox'],
])('`%s` needs more than a table', async (command, why) => {
  expect(await run(`${command} --table orders`)).toEqual(refusal(why))
})
