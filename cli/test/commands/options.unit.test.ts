import { expect, it } from 'vitest'
import { runCli } from '../../../test/support/cli/run-cli.js'

const ID = '01900000-0000-7000-8000-000000000000'
const OTHER_ID = '01900000-0000-7000-8000-000000000001'

it.each([
  [['history'], 'Order/42', []],
  [['skip', '--consumer', 'Mail', '--to', '3'], 'Order/42', []],
  [['recover'], 'Mail', []],
  [['show'], ID, []],
  [['redrive'], ID, []],
  [['drop'], ID, []],
  [['orphans', 'show'], ID, []],
  [['orphans', 'send'], ID, [OTHER_ID]],
  [['redrive'], ID, [OTHER_ID]],
])(
  '%j with --local %s and then %j says that --local took the argument as its folder',
  async (before, value, after) => {
    expect(await runCli([...before, '--local', value, ...after])).toMatchObject({
      code: 2,
      error: expect.stringMatching(new RegExp(`--local took ${value} as its folder.*before --local`)),
    })
  },
)

it.each([
  ['the folder exists', ['history', '--local', 'test']],
  ['the command has no argument', ['status', '--local', 'other.out', '--wrong']],
  ['--local has no value', ['history', '--local']],
])('a usage error does not blame --local when %s', async (_, args) => {
  const { code, error } = await runCli(args)
  expect(code).toBe(2)
  expect(error).not.toContain('--local took')
})

it.each(['list', 'show', 'redrive', 'drop', 'skip', 'pause', 'resume', 'recover', 'doctor', 'verify'])(
  '%s refuses an empty --consumer-stack',
  async (command) => {
    expect(await runCli([command, '--consumer-stack', ''])).toMatchObject({
      code: 2,
      error: expect.stringMatching(/--consumer-stack.*Expected a stack's name/),
    })
  },
)
