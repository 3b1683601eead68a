import { GetQueueAttributesCommand } from '@aws-sdk/client-sqs'
import { expect, it } from 'vitest'
import type { CliResult } from '../support/cli/run-cli.js'
import { runCli } from '../support/cli/run-cli.js'
import { readRunbook } from '../support/docs/runbook.js'
import { shellWords } from '../support/docs/shell.js'
import { AwsCli, logTail, type StandIns } from './aws-cli.js'
import type { RunbookCloud } from './set-up.js'

export interface StepOptions {
  /** What stands in angle brackets, beside the names of the stack. */
  readonly names?: Readonly<Record<string, string>>
  /** @default 0 */
  readonly code?: number
  readonly standIns?: StandIns
}

/** Types a command of the section, letter by letter but for the names in it; gives what it shows. */
export type Step = (command: string, options?: StepOptions) => Promise<string>
export type Scenario = (step: Step) => Promise<void>

/** A test for each section: it must type each of the section's commands, and no other. In the end all is mended. */
export function walk<Heading extends string>(
  fixture: RunbookCloud,
  headings: readonly Heading[],
  scenarios: Readonly<Record<Heading, Scenario>>,
): void {
  const sections = readRunbook()
  for (const heading of headings)
    it(heading, async () => {
      const commands = sections.find((section) => section.heading === heading)?.commands ?? []
      const typed = new Set<string>()
      const linesBefore = new Map(
        functionsOf(fixture).map((name) => [name, fixture.cloud.logLines(name).length]),
      )
      try {
        await scenarios[heading](async (command, options = {}) => {
          expect(commands, 'the section has no such command').toContain(command)
          typed.add(command)
          return type(fixture, command, options, linesBefore)
        })
      } finally {
        // What a scenario that failed left broken is no reason for the next one to fail.
        fixture.cloud.faults.clear()
      }
      expect(
        commands.filter((command) => !typed.has(command)),
        'nobody has tried these commands of the section',
      ).toEqual([])
    })

  it('nothing rings any more', async () => {
    // As long as CloudWatch looks back for data that is missing.
    await fixture.cloud.clock.advance('30m')
    expect(await fixture.ringing()).toEqual([])
  })
}

function functionsOf({ cloud }: RunbookCloud): readonly string[] {
  return cloud.resources('AWS::Lambda::Function').map(({ ref }) => ref)
}

async function type(
  fixture: RunbookCloud,
  command: string,
  { names = {}, code = 0, standIns = {} }: StepOptions,
  linesBefore: ReadonlyMap<string, number>,
): Promise<string> {
  const [program, ...words] = shellWords(await placeholders(fixture, command, names))
  const ran =
    program === 'outbox'
      ? await runCliProcess(fixture, words)
      : await runAws(fixture, words, standIns, linesBefore)
  expect({ command, code: ran.code, error: ran.code === code ? '' : ran.error }).toEqual({
    command,
    code,
    error: '',
  })
  return `${ran.out}${ran.error}`
}

/** With the credentials of somebody in the environment, as on AWS; they say yes when they are asked. */
async function runCliProcess({ cloud }: RunbookCloud, words: readonly string[]): Promise<CliResult> {
  const { accessKeyId, secretAccessKey } = cloud.clientConfig.credentials
  Object.assign(process.env, {
    AWS_REGION: cloud.region,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
  })
  return runCli([...words, '--endpoint-url', cloud.endpoint], async () => 'y')
}

async function runAws(
  { cloud }: RunbookCloud,
  [service = '', operation = '', ...flags]: readonly string[],
  standIns: StandIns,
  linesBefore: ReadonlyMap<string, number>,
): Promise<CliResult> {
  if (service === 'logs' && operation === 'tail')
    return { code: 0, out: logTail(cloud, flags, linesBefore), error: '' }
  try {
    const answer = await new AwsCli(cloud, standIns).run([service, operation, ...flags])
    return { code: 0, out: JSON.stringify(answer, undefined, 1), error: '' }
  } catch (error) {
    // As the AWS CLI ends when the service answers an error.
    return { code: 254, out: '', error: String(error) }
  }
}

const PLACEHOLDER = /<([^<>]+)>/g
const CONSUMER = 'consumer '
const ARN = ' ARN'

/**
 * A command with the names of the stack in place of those in angle brackets, as the page says how to find them.
 * @param names others, by what stands in the brackets
 * @throws for a name that nobody gives and that is no resource of the stack
 */
export async function placeholders(
  fixture: RunbookCloud,
  command: string,
  names: Readonly<Record<string, string>>,
): Promise<string> {
  const { cloud, outboxName, tableName } = fixture
  const known: Readonly<Record<string, string>> = {
    stack: 'Shop',
    outbox: outboxName,
    table: tableName,
    region: cloud.region,
    now: new Date(cloud.clock.now()).toISOString(),
    ...names,
  }
  let filled = command
  for (const [text, name = ''] of command.matchAll(PLACEHOLDER))
    filled = filled.replace(text, known[name] ?? (await physical(fixture, name)))
  return filled
}

async function physical(fixture: RunbookCloud, name: string): Promise<string> {
  if (name.endsWith(ARN)) return queueArn(fixture, await physical(fixture, name.slice(0, -ARN.length)))
  const owner = name.startsWith(CONSUMER) ? 'OutboxIdle' : 'Outbox'
  const logicalId = new RegExp(`^${owner}${name.replace(CONSUMER, '')}[0-9A-F]{8}$`)
  const found = allResources(fixture).filter((resource) => logicalId.test(resource.logicalId))
  const [only, ...others] = found
  if (only === undefined || others.length > 0)
    throw new Error(`Expected one resource of the stack to be <${name}>, got ${found.length}`)
  return only.ref
}

function allResources({ cloud }: RunbookCloud) {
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

async function queueArn({ queues }: RunbookCloud, QueueUrl: string): Promise<string> {
  const { Attributes = {} } = await queues.send(
    new GetQueueAttributesCommand({ QueueUrl, AttributeNames: ['QueueArn'] }),
  )
  return Attributes['QueueArn'] ?? ''
}
