import * as cloudformation from '@aws-sdk/client-cloudformation'
import * as cloudwatch from '@aws-sdk/client-cloudwatch'
import * as dynamodb from '@aws-sdk/client-dynamodb'
import * as events from '@aws-sdk/client-eventbridge'
import * as lambda from '@aws-sdk/client-lambda'
import * as scheduler from '@aws-sdk/client-scheduler'
import * as sqs from '@aws-sdk/client-sqs'
import type { LocalCloud } from 'serverless-outbox/local'

type Input = Readonly<Record<string, unknown>>
/** What stands in for an operation that the local cloud does not have, by `<service> <operation>`. */
export type StandIns = Readonly<Record<string, (input: Input) => Promise<unknown>>>

const SERVICES: Readonly<Record<string, { readonly module: object; readonly client: string }>> = {
  cloudformation: { module: cloudformation, client: 'CloudFormationClient' },
  cloudwatch: { module: cloudwatch, client: 'CloudWatchClient' },
  dynamodb: { module: dynamodb, client: 'DynamoDBClient' },
  events: { module: events, client: 'EventBridgeClient' },
  lambda: { module: lambda, client: 'LambdaClient' },
  scheduler: { module: scheduler, client: 'SchedulerClient' },
  sqs: { module: sqs, client: 'SQSClient' },
}

/** The AWS CLI on a local cloud: each command is the SDK's of the same operation, whose model says what its flags are. */
export class AwsCli {
  readonly #cloud: LocalCloud
  readonly #standIns: StandIns

  constructor(cloud: LocalCloud, standIns: StandIns) {
    this.#cloud = cloud
    this.#standIns = standIns
  }

  /**
   * @param words without the program's name
   * @returns the answer
   * @throws for a command or a flag that AWS does not have; the SDK's error
   */
  async run([service = '', operation = '', ...flags]: readonly string[]): Promise<unknown> {
    const known = SERVICES[service]
    if (known === undefined) throw new Error(`Expected a service that is known here, got ${service}`)
    const name = operation.replace(/(?:^|-)([a-z])/g, (_, letter: string) => letter.toUpperCase())
    const command = constructed(known.module, `${name}Command`, (schemaOf) => cliInput(schemaOf, flags))
    const standIn = this.#standIns[`${service} ${operation}`]
    if (standIn !== undefined) return standIn(command.input)
    const client = constructed(known.module, known.client, () => this.#cloud.clientConfig).instance
    try {
      return await called(client, 'send', command.instance)
    } finally {
      called(client, 'destroy')
    }
  }
}

/** Of a class that is known by its name only. */
function constructed(
  module: object,
  className: string,
  argument: (schema: unknown) => object,
): { readonly instance: object; readonly input: Input } {
  const made: unknown = Reflect.get(module, className)
  if (typeof made !== 'function')
    throw new Error(`Expected AWS to have ${className}, got nothing of that name`)
  const build = (given: object): object => Reflect.construct(made, [given])
  const input = argument(className.endsWith('Command') ? Reflect.get(build({}), 'schema') : undefined)
  return { instance: build(input), input: { ...input } }
}

function called(target: object, method: string, ...args: readonly unknown[]): unknown {
  const found: unknown = Reflect.get(target, method)
  if (typeof found !== 'function') throw new Error(`Expected a method ${method}, got none`)
  return Reflect.apply(found, target, args)
}

/** Types in the SDK's model of an operation: [..., names of members, their types]. */
const NUMBER = 1
const BOOLEAN = 2
const TIMESTAMPS: ReadonlySet<unknown> = new Set([4, 5, 6, 7])
const LIST = 64
const MAP = 128

/**
 * The operation's input that flags of the AWS CLI say: JSON, or `Key=value,Key=value`.
 * @param schema the SDK's model of the operation
 * @throws for a flag that the operation does not have
 */
export function cliInput(schema: unknown, flags: readonly string[]): Record<string, unknown> {
  const members = membersOf(schema)
  const input: Record<string, unknown> = {}
  for (let place = 0; place < flags.length; ) {
    const flag = flags[place] ?? ''
    const end = flags.findIndex((word, at) => at > place && word.startsWith('--'))
    const values = flags.slice(place + 1, end === -1 ? undefined : end)
    place = end === -1 ? flags.length : end
    const member = members.find(
      ({ flag: own, type }) => own === flag || (type === BOOLEAN && flag === no(own)),
    )
    if (member === undefined)
      throw new Error(`Expected one of ${members.map(({ flag: own }) => own).join(', ')}, got ${flag}`)
    input[member.name] = value(member.type, values, flag === member.flag)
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
  return names.map((name: string, place) => {
    const typed: unknown = types[place]
    return { name, flag: flagOf(name), type: Array.isArray(typed) ? typed[0] : typed }
  })
}

/** `--queue-url` of `QueueUrl`, `--uuid` of `UUID` */
function flagOf(name: string): string {
  return `--${name.replace(/([a-z0-9])([A-Z])/g, '$1-$2').toLowerCase()}`
}

function no(flag: string): string {
  return flag.replace('--', '--no-')
}

function value(type: unknown, words: readonly string[], isOn: boolean): unknown {
  const [word = ''] = words
  if (type === BOOLEAN) return isOn
  if (/^[[{]/.test(word)) return JSON.parse(word)
  if (typeof type === 'number' && type >= LIST && type < MAP) return words
  if (type === NUMBER) return Number(word)
  if (TIMESTAMPS.has(type)) return new Date(word)
  return type === 0 ? word : shorthand(word)
}

/** https://docs.aws.amazon.com/cli/latest/userguide/cli-usage-shorthand.html */
function shorthand(word: string): Record<string, unknown> {
  return Object.fromEntries(
    word.split(',').map((part) => {
      const [key = '', text = ''] = part.split('=')
      return [key, text === 'true' ? true : text === 'false' ? false : text]
    }),
  )
}

const PATTERN = /^\{ \$\.(\w+) = "([^"]+)" \}$/

/**
 * `aws logs tail` of a function's log group: CloudWatch Logs has no place in the local cloud, but what functions write is
 * kept.
 * @param before how many lines each function had written before: they are older than what is asked for
 */
export function logTail(
  cloud: LocalCloud,
  words: readonly string[],
  before: ReadonlyMap<string, number>,
): string {
  const [group = '', ...flags] = words
  const { logicalId } = cloud.resources('AWS::Logs::LogGroup').find(({ ref }) => ref === group) ?? {}
  if (logicalId === undefined) throw new Error(`Expected the name of a log group, got ${group}`)
  const found = cloud
    .resources('AWS::Lambda::Function')
    .find(({ logicalId: own }) => own.slice(0, -8) === logicalId.replace(/Logs[0-9A-F]{8}$/, ''))
  const name = found?.ref ?? group
  const lines = cloud.logLines(name).slice(before.get(name))
  const [since, hour, flag, pattern = ''] = flags
  if (since !== '--since' || hour !== '1h') throw new Error(`Expected --since 1h, got ${flags.join(' ')}`)
  if (flag === undefined) return lines.join('\n')
  const [, key = '', wanted] = PATTERN.exec(pattern) ?? []
  if (flag !== '--filter-pattern' || wanted === undefined)
    throw new Error(`Expected --filter-pattern '{ $.key = "value" }', got ${flags.join(' ')}`)
  return lines.filter((line) => isMatch(member(line, key), wanted)).join('\n')
}

function isMatch(found: unknown, wanted: string): boolean {
  return wanted === '*' ? found !== undefined : found === wanted
}

function member(line: string, key: string): unknown {
  try {
    return Reflect.get(Object(JSON.parse(line)), key)
  } catch {
    return undefined
  }
}
