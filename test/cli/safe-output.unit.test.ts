import { expect, it, vi } from 'vitest'
import { overviewLines } from '../../lib/cli/local/overview.js'
import { escapingTerminal } from '../../lib/cli/terminal.js'
import { jsonText, printable } from '../../lib/cli/text.js'
import { runCli } from '../support/cli/run-cli.js'

it("jsonText and printable escape invisible characters without changing the JSON's value", () => {
  const value = { text: 'a\u202eb\u2066c\u200bd\u{e0041}' }
  expect(jsonText(value)).toBe('{"text":"a\\u202eb\\u2066c\\u200bd\\udb40\\udc41"}')
  expect(JSON.parse(printable(JSON.stringify(value)))).toEqual(value)
})

it('printable leaves emoji and other scripts as they are', () => {
  const text = '👩\u200d💻 می\u200cخواهم שלום'
  expect(printable(text)).toBe(text)
})

it('escapes whatever a command prints, even if the command forgot to', async () => {
  const { error } = await runCli(['list', '--limit', '\u001b[2J\u202e1'])
  expect(error).toContain('\\u001b[2J\\u202e1')
})

it("keeps only the colours and line breaks of a function's log", () => {
  const out = vi.fn()
  escapingTerminal({ out, error: out }, { keepColours: true }).out('\u001b[31mred\u001b[0m\r\n\t\u001b[2J')
  expect(out).toHaveBeenCalledWith('\u001b[31mred\u001b[0m\n\t\\u001b[2J')
})

it('overviewLines sets the Region for both versions of the AWS CLI, and warns about version 1', () => {
  const lines = overviewLines({
    endpoint: 'http://127.0.0.1:9',
    region: 'eu-west-1',
    accountId: '0',
    seed: 1,
    credentials: { accessKeyId: 'a', secretAccessKey: 'b' },
    ...{
      tables: {},
      buses: {},
      queues: {},
      functions: {},
      functionUrls: {},
      apis: {},
      standIns: {},
      outputs: {},
    },
  }).join('\n')
  expect(lines).toMatch(/export .* AWS_REGION=eu-west-1 AWS_DEFAULT_REGION=eu-west-1 /)
  expect(lines).toMatch(/Version 1 .*--endpoint-url/)
})
