import * as cloudformation from '@aws-sdk/client-cloudformation'
import * as dynamodb from '@aws-sdk/client-dynamodb'
import * as events from '@aws-sdk/client-eventbridge'
import * as lambda from '@aws-sdk/client-lambda'
import * as scheduler from '@aws-sdk/client-scheduler'
import * as sqs from '@aws-sdk/client-sqs'
import type { LocalCloud } from 'serverless-outbox/local'

type Input = Readonly<Record<string, unknown>>
/** Replacements for operations that the local cloud lacks, keyed by `<service> <operation>`. */
export type Stubs = Readonly<Record<string, (input: Input) => Promise<unknown>>>

const SERVICES: Readonly<Record<string, { readonly module: object; readonly client: string }>> = {
  cloudformation: { module: cloudformation, client: 'CloudFormationClient' },
  dynamodb: { module: dynamodb, client: 'DynamoDBClient' },
  events: { module: events, client: 'EventBridgeClient' },
  lambda: { module: lambda, client: 'LambdaClient' },
  scheduler: { module: scheduler, client: 'SchedulerClient' },
  sqs: { module: sqs, client: 'SQSClient' },
}

/**
 * Runs an AWS CLI command against a local cloud, by sending the SDK's command for the same operation.
 * @param words the command without `aws`
 * @throws the service's error, or if AWS has no such operation or flag
 */
export async function runAwsCli(
  cloud: LocalCloud,
  [service = '', operation = '', ...flags]: readonly string[],
  stubs: Stubs = {},
): Promise<unknown> {
  const sdk = SERVICES[service]
  if (sdk === undefined)
    throw new Error(`Expected one of ${Object.keys(SERVICES).join(', ')}, got ${service}`)
  const commandName = `${operation.replace(/(?:^|-)([a-z])/g, (_, letter: string) => letter.toUpperCase())}Command`
  const schema = Reflect.get(construct(sdk.module, commandName, {}), 'schema')
  const input = parseFlags(schema, withoutEndpoint(cloud, flags))
  const stub = stubs[`${service} ${operation}`]
  if (stub !== undefined) return stub(input)
  const client = construct(sdk.module, sdk.client, cloud.clientConfig)
  try {
    return await callMethod(client, 'send', construct(sdk.module, commandName, input))
  } finally {
    callMethod(client, 'destroy')
  }
}

function construct(module: object, className: string, argument: object): object {
  const found: unknown = Reflect.get(module, className)
  if (typeof found !== 'function') throw new Error(`Expected the SDK to have ${className}, got none`)
  return Reflect.construct(found, [argument])
}

/** A command that `doctor` prints ends with the cloud's endpoint. Any other endpoint stays, and fails as an unknown flag. */
function withoutEndpoint({ endpoint }: LocalCloud, words: readonly string[]): readonly string[] {
  return words.slice(-2).join(' ') === `--endpoint-url ${endpoint}` ? words.slice(0, -2) : words
}

function callMethod(target: object, method: string, ...args: readonly unknown[]): unknown {
  const found: unknown = Reflect.get(target, method)
  if (typeof found !== 'function') throw new Error(`Expected a method ${method}, got none`)
  return Reflect.apply(found, target, args)
}

// The codes for types in the SDK's schema of an operation.
const STRING = 0
const NUMBER = 1
const BOOLEAN = 2
const TIMESTAMPS: ReadonlySet<unknown> = new Set([4, 5, 6, 7])
const BLOBS: ReadonlySet<unknown> = new Set([21, 42])
const LIST = 64
const MAP = 128

/**
 * Turns AWS CLI flags into an operation's input. A structure can be JSON, or `Key=value,Key=value`.
 * @throws for a flag that the operation does not have
 */
function parseFlags(schema: unknown, flags: readonly string[]): Record<string, unknown> {
  const members = membersOf(schema)
  const input: Record<string, unknown> = {}
  for (let index = 0; index < flags.length;) {
    const flag = flags[index] ?? ''
    const end = flags.findIndex((word, at) => at > index && word.startsWith('--'))
    const values = flags.slice(index + 1, end === -1 ? undefined : end)
    index = end === -1 ? flags.length : end
    const member = members.find(
      ({ flag: candidate, type }) => candidate === flag || (type === BOOLEAN && flag === negate(candidate)),
    )
    if (member === undefined)
      throw new Error(
        `Expected one of ${members.map(({ flag: candidate }) => candidate).join(', ')}, got ${flag}`,
      )
    input[member.name] = parseValue(member.type, values, flag === member.flag)
  }
  return input
}

interface Member {
  readonly name: string
  readonly flag: string
  readonly type: unknown
}

function membersOf(schema: unknown): readonly Member[] {
  const [, , , , input]: readonly unknown[] = Array.isArray(schema) ? schema : []
  const shape: unknown = typeof input === 'function' ? input() : input
  const [, , , , names, types]: readonly unknown[] = Array.isArray(shape) ? shape : []
  if (!Array.isArray(names) || !Array.isArray(types))
    throw new Error(`Expected the SDK's model of an operation, got ${JSON.stringify(schema)}`)
  return names.map((name: string, index) => {
    const typed: unknown = types[index]
    return { name, flag: flagOf(name), type: simpleType(Array.isArray(typed) ? typed[0] : typed) }
  })
}

/** A simple type with traits, such as a sensitive blob, has a schema of its own that ends with the type's code. */
function simpleType(type: unknown): unknown {
  const schema: unknown = typeof type === 'function' ? type() : type
  return Array.isArray(schema) && schema[0] === 0 ? schema.at(-1) : type
}

/** Turns `QueueUrl` into `--queue-url`, and `UUID` into `--uuid`. */
function flagOf(name: string): string {
  return `--${name.replace(/([a-z0-9])([A-Z])/g, '$1-$2').toLowerCase()}`
}

function negate(flag: string): string {
  return flag.replace('--', '--no-')
}

function parseValue(type: unknown, words: readonly string[], isOn: boolean): unknown {
  const [word = ''] = words
  if (type === BOOLEAN) return isOn
  if (type === STRING || BLOBS.has(type)) return word
  if (/^[[{]/.test(word)) return JSON.parse(word)
  if (typeof type === 'number' && type >= LIST && type < MAP) return words
  if (type === NUMBER) return Number(word)
  if (TIMESTAMPS.has(type)) return new Date(word)
  return parseShorthand(word)
}

/** https://docs.aws.amazon.com/cli/latest/userguide/cli-usage-shorthand.html */
function parseShorthand(word: string): Record<string, unknown> {
  return Object.fromEntries(
    word.split(',').map((part) => {
      const [key = '', text = ''] = part.split('=')
      return [key, text === 'true' ? true : text === 'false' ? false : text]
    }),
  )
}

const FILTER_PATTERN = /^\{ \$\.(\w+) = "([^"]+)" \}$/

/**
 * Imitates `aws logs tail`. The local cloud has no CloudWatch Logs, but it keeps each function's output.
 * @param before how many lines of each function to skip, because earlier tests wrote them
 */
export function tailLog(
  cloud: LocalCloud,
  words: readonly string[],
  before: ReadonlyMap<string, number>,
): string {
  const [group = '', ...flags] = withoutEndpoint(cloud, words)
  const { logicalId } = cloud.resources('AWS::Logs::LogGroup').find(({ ref }) => ref === group) ?? {}
  if (logicalId === undefined) throw new Error(`Expected the name of a log group, got ${group}`)
  const found = cloud
    .resources('AWS::Lambda::Function')
    .find(({ logicalId: candidate }) => candidate.slice(0, -8) === logicalId.replace(/Logs[0-9A-F]{8}$/, ''))
  const name = found?.ref ?? group
  const lines = cloud.logLines(name).slice(before.get(name))
  const [since, age = '', flag, pattern = ''] = flags
  if (since !== '--since' || !/^\d+[hd]$/.test(age))
    throw new Error(`Expected --since with hours or days, got ${flags.join(' ')}`)
  if (flag === undefined) return lines.join('\n')
  if (flag !== '--filter-pattern') throw new Error(`Expected --filter-pattern, got ${flag}`)
  const [, phrase] = /^"([^"]+)"$/.exec(pattern) ?? []
  if (phrase !== undefined) return lines.filter((line) => line.includes(phrase)).join('\n')
  const [, key = '', wanted] = FILTER_PATTERN.exec(pattern) ?? []
  if (wanted === undefined) throw new Error(`Expected '"phrase"' or '{ $.key = "value" }', got ${pattern}`)
  return lines.filter((line) => isMatch(logField(line, key), wanted)).join('\n')
}

function isMatch(found: unknown, wanted: string): boolean {
  return wanted === '*' ? found !== undefined : found === wanted
}

function logField(line: string, key: string): unknown {
  try {
    return Reflect.get(Object(JSON.parse(line)), key)
  } catch {
    return undefined
  }
}
