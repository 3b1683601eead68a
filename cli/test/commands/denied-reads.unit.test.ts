import { expect, it } from 'vitest'
import {
  failAfterDenials,
  ignoreDenials,
  MissingPermission,
  noteDenial,
} from '../../commands/denied-reads.js'
import { CliError } from '../../commands/errors.js'
import type { ExitCode } from '../../commands/terminal.js'

function denial(owner: string): Error {
  const message = `User: arn:aws:sts::111:assumed-role/Ops/ada is not authorized to perform: events:ListRules on resource: arn:aws:events:eu-west-1:${owner}:event-bus/shop`
  return Object.assign(new Error(message), { name: 'AccessDeniedException' })
}

async function run(work: () => unknown, code: ExitCode = 0) {
  const lines: string[] = []
  const command = async () => {
    await work()
    return code
  }
  return { code: await failAfterDenials({ error: (line) => void lines.push(line) }, command), lines }
}

it.each([
  ['a denial', denial('111'), 'events:ListRules'],
  [
    'an error that a denial caused',
    new CliError('Cannot read it', { cause: denial('111') }),
    'events:ListRules',
  ],
  ['a missing right to decrypt', new MissingPermission('Cannot read it', 'kms:Decrypt'), 'kms:Decrypt'],
])('fails a command after %s, and names the action', async (_, error, action) => {
  expect(await run(() => noteDenial(error))).toEqual({
    code: 1,
    lines: [expect.stringContaining(`you lack permission for ${action}: deploy`)],
  })
})

it.each([
  ['another kind of error', () => noteDenial(new Error('slow down'))],
  ["a denial of another account's resource", () => noteDenial(denial('222'))],
  ['a denial of a read for a hint', () => ignoreDenials(async () => noteDenial(denial('111')))],
])('lets a command succeed after %s', async (_, work) => {
  expect(await run(work)).toEqual({ code: 0, lines: [] })
})

it('adds nothing to a command that has failed already', async () => {
  expect(await run(() => noteDenial(denial('111')), 1)).toEqual({ code: 1, lines: [] })
})

it('keeps the denials of two commands apart', async () => {
  const results = await Promise.all([run(() => noteDenial(denial('111'))), run(() => undefined)])
  expect(results.map(({ code }) => code)).toEqual([1, 0])
})
