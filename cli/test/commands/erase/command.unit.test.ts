import { expect, it } from 'vitest'
import { runCli } from '../../../../test/support/cli/run-cli.js'

it.each([
  ['--table T --archive-since 90d', '--archive-since needs --stack'],
  ['--yes', 'erase needs --stack'],
  ['--stack Shop --archive-since 2962-01-01', '--archive-since is in the future'],
])('refuses `erase %s`, which could miss a place', async (flags, why) => {
  const args = `erase Customer/42 ${flags} --region us-east-1 --endpoint-url http://127.0.0.1:1`
  expect(await runCli(args.split(' '))).toEqual({ code: 2, out: '', error: expect.stringContaining(why) })
})

it.each([
  ['1,000 names in one argument', Array.from({ length: 1_000 }, (_, id) => `Customer/${id}`).join('\n')],
  ['a name that is too long only in bytes', `Customer/${'é'.repeat(1_024)}`],
])('refuses %s, without repeating it', async (_, name) => {
  const flags = '--stack Shop --region us-east-1 --endpoint-url http://127.0.0.1:1'.split(' ')
  const { code, error } = await runCli(['erase', 'Order/7', name, ...flags])
  expect(error).toMatch(/name 2 is too long.*pass each name as its own argument/)
  expect(error).not.toContain('Customer')
  expect(code).toBe(2)
})
