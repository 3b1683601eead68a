import { execFileSync } from 'node:child_process'
import { afterEach, expect, it, vi } from 'vitest'
import { runCli } from '../../../test/support/cli/run-cli.js'
import { outboxProgram } from '../../commands/run.js'

afterEach(() => void vi.unstubAllEnvs())

/** Sets the variables that `npm run <script> <flags>` gives a script. */
function afterNpmHasKept(...flags: string[]): void {
  const script = 'node -p "JSON.stringify(process.env)"'
  const env = JSON.parse(execFileSync('npm', ['exec', '--silent', '-c', script, ...flags]).toString())
  for (const name of Object.keys(env).filter((name) => name.startsWith('npm_config_')))
    vi.stubEnv(name, env[name])
}

/** Whether the command's action would start. It does not run. */
async function starts(...args: string[]): Promise<boolean> {
  const program = await outboxProgram({ out: vi.fn(), error: vi.fn() }, vi.fn(), args)
  const action = vi.fn()
  for (const command of program.commands) command.action(action)
  await program.parseAsync(args, { from: 'user' }).catch(() => undefined)
  return action.mock.calls.length === 1
}

it.each([
  [['drop', '--scheduled', '42', '--yes'], '--dry-run'],
  [['orphans', 'drop', '42', '--yes'], '--dry-run'],
  [['redrive', '--all', '--yes'], '--type=OrderPaid'],
  [['replay', '--since', '1h', '--yes'], '--to=Mailer'],
  [['contracts', 'events.ts'], '--check'],
  [['accept', '--local'], '--dry-run'],
])('%j refuses to run if npm has kept %s', async (args, flag) => {
  afterNpmHasKept(flag)
  expect(await runCli(args)).toMatchObject({
    code: 2,
    error: expect.stringContaining(`npm kept ${flag.split('=')[0]} for itself`),
  })
})

it('a mistyped dry run is no real one', async () => {
  afterNpmHasKept('--dryRun')
  expect(await starts('pause')).toBe(false)
})

it('a stack from the script or from OUTBOX_STACK does not stand in for the one that npm has kept', async () => {
  afterNpmHasKept('--stack=Staging')
  expect(await starts('pause', '--stack', 'Production')).toBe(false)
  expect(await starts('pause', '--stack=Staging')).toBe(true)
  vi.stubEnv('OUTBOX_STACK', 'Production')
  expect(await starts('pause')).toBe(false)
})

it("a command starts if its script passes the flags on, if they are npm's own, or if it only reads", async () => {
  afterNpmHasKept('--type=OrderPaid', '--yes', '--force', '--all', '--json', '--no-include-old')
  expect(await starts('redrive', '--type', 'OrderPaid')).toBe(true)
  expect(await starts('pause')).toBe(true)
  expect(await starts('list')).toBe(true)
  expect(await starts('redrive')).toBe(false)
})
