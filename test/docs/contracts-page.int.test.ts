import { expect, it, onTestFinished } from 'vitest'
import { setUpContracts } from '../support/cli/contracts-project.js'
import { codeBlocks, WRITTEN_PAGES } from '../support/docs/pages.js'
import { shellCommands, shellWords } from '../support/docs/shell.js'
import { expectListedFields } from './json-fields.js'

it('the documented `outbox contracts` commands succeed, and a breaking change prints the documented output', async () => {
  const { event, contracts, remove } = await setUpContracts()
  onTestFinished(remove)
  const before = await event('OrderPaid', 1, 'z.object({ total: z.object({ cents: z.int() }) })')
  const commands = WRITTEN_PAGES.flatMap((page) =>
    shellCommands(page).filter(({ command }) => command.startsWith('npx outbox contracts ')),
  )
  expect(commands.length).toBeGreaterThan(1)
  for (const { command } of commands) {
    const [npx, outbox, name, module, ...options] = shellWords(command)
    expect([npx, outbox, name, module]).toEqual(['npx', 'outbox', 'contracts', 'src/events.ts'])
    expect(await contracts(before, ...options), command).toMatchObject({ code: 0, error: '' })
  }
  expectListedFields('contracts', JSON.parse((await contracts(before, '--check', '--json')).out))

  const after = await event('OrderPaid', 1, 'z.object({ total: z.object({}), note: z.string().optional() })')
  const { code, out, error } = await contracts(after, '--check')
  expect(code).toBe(1)
  const shown = codeBlocks('docs/schemas.md').find(({ language }) => language === 'text')
  expect(`${out}${error}`).toContain(shown?.code)
})
