import { GetQueueAttributesCommand } from '@aws-sdk/client-sqs'
import { expect, it } from 'vitest'
import type { CliResult } from '../support/cli/run-cli.js'
import { runCli } from '../support/cli/run-cli.js'
import { isAlarmSection, readOtherProcedures, readRunbook } from '../support/docs/runbook.js'
import { shellWords } from '../support/docs/shell.js'
import { runAwsCli, type Stubs, tailLog } from './aws-cli.js'
import type { RunbookSetup } from './set-up.js'

interface StepOptions {
  /** Values for the placeholders that are not resources of the stack. */
  readonly names?: Readonly<Record<string, string>>
  /** The expected exit code. @default 0 */
  readonly code?: number
  readonly stubs?: Stubs
}

/** Fills in the placeholders of one of the section's commands, runs it, and returns its output. */
export type Step = (command: string, options?: StepOptions) => Promise<string>
/**
 * Runs `doctor`, and then the first command in its advice that contains `words`.
 * @param finding a part of the finding. By default, it is the one about the section's alarm.
 */
type FollowDoctor = (finding?: string, words?: string) => Promise<string>
/** @param check runs a command that the section does not spell out, to check the state that it describes */
type Scenario = (step: Step, followDoctor: FollowDoctor, check: Step) => Promise<void>

const DOCTOR = 'outbox doctor --stack <stack>'

/**
 * Adds a test for each of these sections of the runbook or another page. Its scenario's steps must be exactly the
 * commands of that section. `doctor` is always allowed, because the runbook begins with it.
 * An alarm's scenario must also raise that alarm.
 * The tests share one cloud, and a last test checks that their fixes cleared every alarm.
 */
export function testSections<Heading extends string>(
  setup: RunbookSetup,
  headings: readonly Heading[],
  scenarios: Readonly<Record<Heading, Scenario>>,
): void {
  const sections = [...readRunbook(), ...readOtherProcedures()]
  for (const heading of headings)
    it(`the runbook's commands work as described: ${heading}`, async () => {
      const section = sections.find((one) => one.heading === heading)
      if (section === undefined) throw new Error(`Expected a section "${heading}", got none`)
      const { commands } = section
      const executed = new Set<string>()
      const linesBefore = new Map(functionsOf(setup).map((name) => [name, setup.cloud.logLines(name).length]))
      const note = (command: string): void => {
        expect([DOCTOR, ...commands], 'the section has no such command').toContain(command)
        executed.add(command)
      }
      try {
        await scenarios[heading](
          async (command, options = {}) => {
            note(command)
            return runCommand(setup, command, options, linesBefore)
          },
          async (finding = `-${heading} is firing`, words = 'aws ') => {
            note(DOCTOR)
            return runCommand(setup, await readAdvice(setup, finding, words), {}, linesBefore)
          },
          (command, options) => runCommand(setup, command, options, linesBefore),
        )
      } finally {
        // Faults that a failed scenario left behind must not fail the next one.
        setup.cloud.faults.clear()
      }
      expect(
        commands.filter((command) => !executed.has(command)),
        'the scenario did not run these commands of the section',
      ).toEqual([])
      if (isAlarmSection(section))
        expect([...setup.raisedAlarms], 'the scenario did not raise its alarm').toContain(heading)
    })

  it('no alarm fires after all fixes have been applied', async () => {
    // Wait out the longest period that an alarm evaluates.
    await setup.cloud.clock.advance('30m')
    expect(await setup.firingAlarms()).toEqual([])
  })
}

/** The fields that a section's query for Logs Insights reads, each expecting a value. CloudWatch adds those with an `@`. */
export function queriedFields(heading: string): Record<string, unknown> {
  const { text = '' } = readRunbook().find((section) => section.heading === heading) ?? {}
  const [, query = ''] = /```text\n([^`]+)```/.exec(text) ?? []
  const fields =
    query.replaceAll(/"[^"]+"|@\w+|\w+\(|\b(filter|fields|stats|by|sort|desc)\b/g, '').match(/\w+/g) ?? []
  expect(fields).toContain('aggregateId')
  return Object.fromEntries(fields.map((field) => [field, expect.anything()]))
}

async function readAdvice(setup: RunbookSetup, finding: string, words: string): Promise<string> {
  const { out } = await runOutbox(setup, ['doctor', '--stack', 'Shop'])
  const lines = out.split('\n')
  const advice = lines.find((_, place) => lines[place - 1]?.includes(finding)) ?? ''
  const commands = advice.match(/(?<=`|→ )(aws|npx outbox) [^`]+/g) ?? []
  const command = commands.find((one) => one.includes(words))
  if (command === undefined)
    throw new Error(`Expected a command with "${words}" for "${finding}", got:\n${out}`)
  return command.replace(/^npx /, '')
}

function functionsOf({ cloud }: RunbookSetup): readonly string[] {
  return cloud.resources('AWS::Lambda::Function').map(({ ref }) => ref)
}

/**
 * Runs a command that need not be in a section.
 * @param linesBefore how many lines of each function's log `aws logs tail` leaves out
 */
export async function runCommand(
  setup: RunbookSetup,
  command: string,
  { names = {}, code = 0, stubs = {} }: StepOptions = {},
  linesBefore: ReadonlyMap<string, number> = new Map(),
): Promise<string> {
  const [typed = '', outputFile] = (await fillPlaceholders(setup, command, names)).split(' > ')
  const [program, ...words] = shellWords(typed).map(readIfFile)
  const result =
    program === 'outbox' ? await runOutbox(setup, words) : await runAws(setup, words, stubs, linesBefore)
  expect({ command, code: result.code, error: result.code === code ? '' : result.error }).toEqual({
    command,
    code,
    error: '',
  })
  if (outputFile !== undefined) files.set(outputFile, result.out)
  return `${result.out}${result.error}`
}

/** What commands have redirected with `>`, and what the reader has saved, by the file's name. */
export const files = new Map<string, string>()

function readIfFile(word: string): string {
  const [, name] = /^fileb?:\/\/(.+)/.exec(word) ?? []
  if (name === undefined) return word
  const text = files.get(name)
  if (text === undefined) throw new Error(`Expected an earlier command to write ${name}, got none`)
  return text
}

/** Takes its credentials from the environment, as on AWS, and confirms every prompt. */
async function runOutbox({ cloud }: RunbookSetup, words: readonly string[]): Promise<CliResult> {
  const { accessKeyId, secretAccessKey } = cloud.clientConfig.credentials
  Object.assign(process.env, {
    AWS_REGION: cloud.region,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
  })
  return runCli([...words, '--endpoint-url', cloud.endpoint], async () => 'y')
}

async function runAws(
  { cloud }: RunbookSetup,
  [service = '', operation = '', ...flags]: readonly string[],
  stubs: Stubs,
  linesBefore: ReadonlyMap<string, number>,
): Promise<CliResult> {
  if (service === 'logs' && operation === 'tail')
    return { code: 0, out: tailLog(cloud, flags, linesBefore), error: '' }
  const [, query] = / --query (\S+) --output text$/.exec(flags.join(' ')) ?? []
  try {
    const input = query === undefined ? flags : flags.slice(0, flags.indexOf('--query'))
    const response = await runAwsCli(cloud, [service, operation, ...input], stubs)
    if (query === undefined) return { code: 0, out: JSON.stringify(response, undefined, 1), error: '' }
    const found = query.split('.').reduce((value, key) => Reflect.get(Object(value), key), response)
    return { code: 0, out: String(found), error: '' }
  } catch (error) {
    // The AWS CLI exits with 254 when a service returns an error.
    return { code: 254, out: '', error: String(error) }
  }
}

const PLACEHOLDER = /<([^<>]+)>/g
const CONSUMER = 'consumer '
const ARN = ' ARN'

/**
 * Replaces the names in angle brackets, in the way that the runbook describes.
 * @throws for a name that is neither in `names` nor a resource of the stack
 */
async function fillPlaceholders(
  setup: RunbookSetup,
  command: string,
  names: Readonly<Record<string, string>>,
): Promise<string> {
  const { cloud, tableName } = setup
  const known: Readonly<Record<string, string>> = {
    stack: 'Shop',
    table: tableName,
    region: cloud.region,
    now: new Date(cloud.clock.now()).toISOString(),
    ...names,
  }
  let filled = command
  for (const [text, name = ''] of command.matchAll(PLACEHOLDER))
    filled = filled.replace(text, known[name] ?? (await physicalIdOf(setup, name)))
  return filled
}

async function physicalIdOf(setup: RunbookSetup, name: string): Promise<string> {
  if (name.endsWith(ARN)) return queueArn(setup, await physicalIdOf(setup, name.slice(0, -ARN.length)))
  const owner = name.startsWith(CONSUMER) ? 'OutboxIdle' : 'Outbox'
  const logicalId = new RegExp(`^${owner}${name.replace(CONSUMER, '')}[0-9A-F]{8}$`)
  const found = allResources(setup).filter((resource) => logicalId.test(resource.logicalId))
  const [only, ...others] = found
  if (only === undefined || others.length > 0)
    throw new Error(`Expected one resource of the stack to be <${name}>, got ${found.length}`)
  return only.ref
}

function allResources({ cloud }: RunbookSetup) {
  return [
    'AWS::DynamoDB::GlobalTable',
    'AWS::Events::EventBus',
    'AWS::Lambda::EventSourceMapping',
    'AWS::Lambda::Function',
    'AWS::Logs::LogGroup',
    'AWS::Scheduler::Schedule',
    'AWS::SQS::Queue',
  ].flatMap((type) => cloud.resources(type))
}

async function queueArn({ queues }: RunbookSetup, QueueUrl: string): Promise<string> {
  const { Attributes = {} } = await queues.send(
    new GetQueueAttributesCommand({ QueueUrl, AttributeNames: ['QueueArn'] }),
  )
  return Attributes['QueueArn'] ?? ''
}
