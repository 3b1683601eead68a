import { expect, it } from 'vitest'
import { runCli } from '../../../test/support/cli/run-cli.js'
import { outboxProgram } from '../../commands/run.js'

const ignore = (): void => undefined
const { out: help } = await runCli(['--help'])

it('lists every command on one line, in a group, and begins with `local`', async () => {
  const { commands } = await outboxProgram({ out: ignore, error: ignore }, ignore, [])
  const groups = help.split('\n\n').filter((part) => /^.+:\n {2}[a-z]+ {2}/.test(part))
  const listed = groups.flatMap((group) => group.split('\n').slice(1)).map((line) => line.split(' ')[2])
  expect(groups.length).toBeGreaterThan(3)
  expect(listed[0]).toBe('local')
  expect(listed.sort()).toEqual([...commands.map((command) => command.name()), 'help'].sort())
})

it('fits a narrow terminal', () => {
  expect(help.split('\n').filter((line) => line.length > 80)).toEqual([])
})

it('shows how to name the outbox', () => {
  expect(help).toMatch(/outbox status --stack \w+.*\n.*outbox status --local/)
})

it.each([
  ['dead letter', 'redrive'],
  ['missed', 'verify --resend'],
  ['undelivered', 'recover'],
  ['past events', 'replay'],
  ['row is gone', 'orphans send'],
])('leads from "%s" to %s', (problem, command) => {
  expect(help).toMatch(new RegExp(`${problem}.* {2}${command}$`, 'm'))
})

it("says that `history` leaves out other services' events", async () => {
  const { out } = await runCli(['history', '--help'])
  expect(out.replace(/\s+/g, ' ')).toMatch(/only this outbox's events.*that service's --stack/)
})
