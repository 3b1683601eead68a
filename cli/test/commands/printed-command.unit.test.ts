import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import type { ConsumerOptions } from '../../commands/options.js'
import { awsCommand, eventIdWords, outboxCommand, withCommandTarget } from '../../commands/printed-command.js'
import { outboxProgram } from '../../commands/run.js'

const MAIL: ConsumerOptions = { local: true, consumer: 'Mail', consumerStack: 'Team', toQueue: 'mails' }

const ignore = (): void => undefined

/** Parses a command without running it. */
async function parse(line: string): Promise<{ args?: string[] } & ConsumerOptions> {
  const [, ...words] = line.split(' ')
  const program = await outboxProgram({ out: ignore, error: ignore }, ignore, words)
  const command = program.commands.find((one) => one.name() === words[0])?.action(ignore)
  await program.parseAsync(words, { from: 'user' })
  return { args: command?.args, ...command?.opts() }
}

it.each<[string, ConsumerOptions, string]>([
  ['doctor', { local: true, outbox: "it's" }, "doctor --outbox 'it'\\''s' --local"],
  ['doctor', { table: 't' }, 'doctor --table t'],
  ['doctor', { stack: 'Shop', table: 't' }, 'doctor --stack Shop --table t'],
  ['list', { stack: 'Shop', table: 't' }, 'list --table t'],
  ['list --stack Inner', { table: 't' }, 'list --stack Inner'],
  ['list --consumer Mail', { stack: 'Shop', table: 't' }, 'list --consumer Mail --stack Shop'],
  ['resume', { stack: 'Shop', table: 't' }, 'resume --stack Shop'],
  ['redrive --all', { table: 't', local: true }, 'redrive --all --stack <stack> --local'],
  ['doctor', { stack: 'Shop', profile: 'r&d' }, "doctor --stack Shop --profile 'r&d'"],
  ['doctor', { local: '-out' }, 'doctor --local=-out'],
  ['doctor', { endpointUrl: 'http://me:se@cret@localhost:1' }, 'doctor --endpoint-url http://localhost:1'],
  ['resume --stack Inner', { stack: 'Shop', region: 'local' }, 'resume --stack Inner --region local'],
  ["show 'it'\\''s  -- --stack a'", { stack: 'Shop' }, "show 'it'\\''s  -- --stack a' --stack Shop"],
  ['resume --consumer Other', MAIL, 'resume --consumer Other --local'],
  ['replay --resume r1', MAIL, 'replay --resume r1 --local'],
  ['doctor', MAIL, 'doctor --consumer-stack Team --local'],
])('prints %s for %j', (words, target, printed) => {
  expect(outboxCommand(words, target)).toBe(`outbox ${printed}`)
})

it('repeats --table for exactly the commands that have it', async () => {
  const { commands } = await outboxProgram({ out: ignore, error: ignore }, ignore, [])
  const having = commands.filter((one) =>
    [one, ...one.commands].some(({ options }) => options.some(({ long }) => long === '--table')),
  )
  const repeating = commands.filter((one) => outboxCommand(one.name(), { table: 't' }).includes('--table'))
  expect(repeating.map((one) => one.name())).toEqual(having.map((one) => one.name()))
})

it('a command of the AWS CLI repeats the profile', () => {
  const printed = withCommandTarget({ stack: 'Shop', profile: 'r&d' }, () => awsCommand('sso login'))
  expect(printed).toBe("aws sso login --profile 'r&d'")
})

it("a command of the AWS CLI repeats the Region, so that it does not reach the profile's own", () => {
  expect(withCommandTarget({ region: 'eu-west-1' }, () => awsCommand('logs tail L'))).toBe(
    'aws logs tail L --region eu-west-1',
  )
})

it('a command of the AWS CLI repeats the endpoint, without its password', () => {
  expect(
    withCommandTarget({ endpointUrl: 'http://me:secret@localhost:1' }, () => awsCommand('sqs list-queues')),
  ).toBe('aws sqs list-queues --endpoint-url http://localhost:1')
})

it.each(['e1', '--all'])('the ID %s stays an argument beside --local', async (id) => {
  const printed = outboxCommand(`redrive ${eventIdWords(id)}`, { local: true })
  expect(await parse(printed)).toMatchObject({ args: [id], local: true })
})

it.each([
  'list --consumer Mail --status dead',
  'show e1 --consumer Mail',
  'redrive --consumer Mail --all',
  'drop e1 --consumer Mail',
  'skip Order/1 --consumer Mail --to 2',
  'pause --consumer Mail',
  'resume --consumer Mail',
  'replay --to Mail --since 1h',
  'recover Mail',
])('%s finds the consumer where the running command did', async (words) => {
  expect(await parse(outboxCommand(words, MAIL))).toMatchObject({ consumerStack: 'Team', toQueue: 'mails' })
})

it('commands that run at the same time keep their own flags, and --json adds none', async () => {
  const targets: ConsumerOptions[] = [{ stack: 'A' }, { stack: 'B' }, { stack: 'C', json: true }]
  const printLater = (): Promise<string> => Promise.resolve('doctor').then((words) => outboxCommand(words))
  expect(await Promise.all(targets.map((target) => withCommandTarget(target, printLater)))).toEqual([
    'outbox doctor --stack A',
    'outbox doctor --stack B',
    'outbox doctor',
  ])
})

it.each(['commands', 'replay'])('no message in cli/%s writes a command by hand', async (name) => {
  const { commands } = await outboxProgram({ out: ignore, error: ignore }, ignore, [])
  const names = commands
    .map((command) => command.name())
    .filter((one) => !['accept', 'contracts', 'local'].includes(one))
  const handWritten = new RegExp(`\\boutbox (${names.join('|')})\\b|\`outbox \\$|\`aws [a-z]`)
  const folder = fileURLToPath(new URL(`../../${name}`, import.meta.url))
  // Help texts and usage errors come before an outbox is chosen.
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(
    (file) => file.endsWith('.ts') && !/(command|help|options)\.ts$/.test(file),
  )
  const found = files.flatMap((file) =>
    readFileSync(join(folder, file), 'utf8')
      .split('\n')
      .filter((line) => handWritten.test(line) && !/^\s*(\/\/|\/?\*)/.test(line))
      .map((line) => `${file}: ${line.trim()}`),
  )
  expect(found, 'Use outboxCommand or inlineCommand').toEqual([])
})

it('replay tidies a pasted name in --to', async () => {
  expect(await parse('outbox replay --to "Mail",')).toMatchObject({ to: 'Mail' })
})
