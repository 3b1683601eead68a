import { expect, it } from 'vitest'
import { runCli } from '../../../test/support/cli/run-cli.js'

// `--help` comes last, so that no command runs if a missing value goes unnoticed.
it.each([
  ['drop 1 --scheduled --outbox --dry-run --yes', '--outbox needs a value, got the flag --dry-run'],
  ['replay --since 1h --type --to=Mail --yes', '--type needs a value, got the flag --to.'],
  ['archive cat --event --json', '--event needs a value, got the flag --json'],
  ['drop --consumer -- --all', '--consumer needs a value, got the flag --.'],
  ['pause --consumer --dryrun --yes', '--consumer needs a value, got the flag --dryrun'],
  ['pause --yes --outbox -h', '--outbox needs a value, got the flag -h'],
  ['local --stack -c a=1', '--stack needs a value, got the flag -c'],
])("`%s` does not take a flag as another flag's value", async (line, message) => {
  expect(await runCli([...line.split(' '), '--help'])).toMatchObject({
    code: 2,
    error: expect.stringContaining(message),
  })
})

it.each([
  'replay --event=--yes --yes',
  'replay --event -1',
  'replay --event --42',
  'pause --local --dry-run',
])('`%s` is accepted', async (line) => {
  expect(await runCli([...line.split(' '), '--help'])).toMatchObject({ code: 0, error: '' })
})

it.each(['--stack', '--outbox', '--event', '--to-queue'])('refuses an empty value for %s', async (flag) => {
  expect(await runCli(['replay', flag, '', '--help'])).toMatchObject({
    code: 2,
    error: expect.stringContaining(`${flag} needs a value, got an empty one`),
  })
})
