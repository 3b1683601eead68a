import { isDeepStrictEqual } from 'node:util'
import type { RunLocation } from '../../core/arn.js'
import { NotEmulated } from '../../core/errors.js'
import { isRecord, type JsonRecord, recordsIn } from '../../core/json.js'
import type { Interceptor } from '../../gateway/gateway-message.js'
import type {
  ProvisionedResource,
  ResourceProvider,
  ResourceToProvision,
  RunningResource,
} from '../../services/resource-provider.js'
import {
  attachedTo,
  findImport,
  type Import,
  type ImportServices,
  importOf,
  KINDS,
  localArn,
} from './imports.js'
import type { StandIns } from './stand-ins.js'
import { mergeTables, parseTableKeys } from './table-keys.js'

export interface ImportOptions extends RunLocation, ImportServices {
  readonly providers: ReadonlyMap<string, ResourceProvider>
  readonly standIns: StandIns
  readonly queueUrl: (name: string) => string
  /** The ARNs of a table's streams, oldest first. */
  readonly streamsOf: (tableName: string) => readonly string[]
  readonly warn: (message: string) => void
}

interface Created extends Import {
  readonly properties: JsonRecord
  readonly provisioned: ProvisionedResource
  /** The logical ID of a resource that could not be created without it. */
  readonly neededBy?: string | undefined
}

const QUEUE_URL = /^https:\/\/sqs\.[\w-]+\.amazonaws\.com(?:\.cn)?\/\d{12}\/([\w.-]+)$/
/** What a queue's URL has before the queue's name. */
const QUEUE_URL_PREFIXES = /https:\/\/sqs\.[\w-]+\.amazonaws\.com(?:\.cn)?\/\d{12}\b/g
const STREAM_ARN = /\/stream\/[^*]+$/
const CREATED_BY: Readonly<Record<string, Import['kind']>> = {
  'dynamodb CreateTable': 'table',
  'events CreateEventBus': 'bus',
  'sqs CreateQueue': 'queue',
}

/**
 * Creates the buses, queues and tables that the templates name but do not declare. A stand-in is created as late as
 * possible, because a later resource or stack may still declare the real one.
 */
export class ImportedResources {
  readonly #options: ImportOptions
  readonly #created = new Map<string, Created>()
  /** What the templates have named since the last deployment ended. */
  readonly #named = new Map<string, Import>()
  /** By the ARN of an imported function: what ends its stand-in. */
  readonly #functions = new Map<string, () => Promise<void>>()
  /** The local ARNs of streams, by the text that a template has for them. */
  readonly #streams = new Map<string, string>()

  constructor(options: ImportOptions) {
    this.#options = options
  }

  get resources(): readonly RunningResource[] {
    return [...this.#created.values()].map(({ kind, name, provisioned: { ref, attributes } }) => ({
      ref,
      attributes,
      stackName: 'imported',
      logicalId: name,
      type: KINDS[kind].type,
    }))
  }

  /** @param description the properties of an `AWS::DynamoDB::Table`, and the `StreamArn` that the template uses for it */
  async describeTable({ StreamArn: streamArn, ...description }: JsonRecord): Promise<void> {
    const name = String(description['TableName'])
    await this.#table(name, description)
    const streams = this.#options.streamsOf(name)
    const latest = streams.at(-1)
    if (typeof streamArn === 'string' && latest !== undefined && !streams.includes(streamArn))
      this.#streams.set(streamArn, latest)
  }

  /**
   * Points a resource's properties at the local cloud, and creates what the resource is attached to.
   * @throws NotEmulated if that is a table with unknown keys
   */
  async prepare({ type, logicalId, properties }: ResourceToProvision): Promise<JsonRecord> {
    const local = (await this.#localise(properties, false)) as JsonRecord
    const needed = attachedTo(type, local)
    if (needed === undefined || (await this.#exists(needed))) return local
    if (needed.kind === 'table') throw new NotEmulated(`it reads the imported table '${needed.name}'`)
    await this.#create(needed, {}, logicalId)
    return local
  }

  /** Points an ARN or a queue's URL at the local cloud, and leaves other text alone. It creates nothing. */
  localValue(text: string): string {
    const stream = this.#streams.get(text)
    if (stream !== undefined) return stream
    const found = this.#importIn(text)
    if (found === undefined) return text
    const { named, local } = found
    const standIn = this.#created.get(keyOf(named))?.provisioned
    if (named.kind === 'custom bus') return standIn?.ref ?? local
    return STREAM_ARN.test(text) ? (standIn?.attributes['StreamArn'] ?? local) : local
  }

  /**
   * Like `localValue`, but also for queue URLs inside other text, such as JSON. An SQS client sends to the host in a
   * queue's URL, and nothing stops the user's own process from reaching AWS.
   */
  localVariable(text: string): string {
    const localPrefix = this.#options.queueUrl('').replace(/\/$/, '')
    return this.localValue(text).replace(QUEUE_URL_PREFIXES, localPrefix)
  }

  /** If a template declares what has a stand-in, it takes the stand-in over, with its rules, messages or items. */
  takeOver({ type, logicalId, properties }: ResourceToProvision): Created | undefined {
    const created = [...this.#created.values()].find(
      ({ kind, name }) =>
        KINDS[kind].type === type.replace('GlobalTable', 'Table') && properties[KINDS[kind].namedBy] === name,
    )
    if (created === undefined) return undefined
    const { kind, name, neededBy } = created
    this.#created.delete(keyOf(created))
    if (neededBy !== undefined) {
      this.#options.warn(
        `${neededBy} used the ${kind} '${name}' before ${logicalId} created it. On AWS that fails, so add a dependency.`,
      )
    }
    return created
  }

  /** Ends a deployment: whatever its templates named and did not create is imported. */
  async createRest(): Promise<void> {
    const { standIns, warn } = this.#options
    const named = [...this.#named]
    this.#named.clear()
    for (const [arn, one] of named) {
      if (await this.#exists(one)) {
        await this.#functions.get(arn)?.()
        this.#functions.delete(arn)
      } else if (one.kind === 'function') {
        if (!this.#functions.has(arn)) this.#functions.set(arn, standIns.addArn(arn))
      } else if (one.kind !== 'table') await this.#create(one, {})
      else if (!standIns.has(keyOf(one))) {
        standIns.use(keyOf(one), '')
        warn(
          `Skipped the imported table '${one.name}': its keys are unknown. Set the stand-in '${keyOf(one)}' to them, such as 'pk,sk'.`,
        )
      }
    }
  }

  /** Lets a test create an imported resource itself, with its own settings. */
  readonly interceptor: Interceptor = async ({ service, operation, input }, next) => {
    const kind = CREATED_BY[`${service} ${operation}`]
    const created = kind && this.#created.get(keyOf({ kind, name: String(input[KINDS[kind].namedBy]) }))
    if (created !== undefined && created.neededBy === undefined) {
      this.#created.delete(keyOf(created))
      await created.provisioned.delete?.()
    }
    return next()
  }

  async stop(): Promise<void> {
    for (const { provisioned } of this.#created.values()) await provisioned.stop?.()
  }

  /** @param isTarget the value belongs to a rule's targets. A bus of another account stays where it is there. */
  async #localise(value: unknown, isTarget: boolean): Promise<unknown> {
    if (typeof value === 'string') return this.#localText(value, isTarget)
    if (!Array.isArray(value) && !isRecord(value)) return value
    const entries: [string, unknown][] = []
    for (const [name, inner] of Object.entries(value)) {
      // These only compare ARNs. They do not use the resource.
      const compares = name === 'Condition' || name === 'EventPattern'
      entries.push([name, compares ? inner : await this.#localise(inner, isTarget || name === 'Targets')])
    }
    return Array.isArray(value) ? entries.map(([, inner]) => inner) : Object.fromEntries(entries)
  }

  async #localText(text: string, isTarget: boolean): Promise<string> {
    const found = this.#importIn(text)
    if (found === undefined || this.#streams.has(text)) return this.localValue(text)
    const { named, local } = found
    if (isTarget && named.kind.endsWith('bus') && local !== text) return text
    // The ARNs of a v2 bus and of a stream end in an ID, so these two must exist now.
    if (named.kind === 'custom bus')
      return (await findImport(named, this.#options)) ?? (await this.#create(named, {})).ref
    if (named.kind === 'table' && this.#options.standIns.given(keyOf(named)) !== undefined)
      await this.#table(named.name, {})
    this.#named.set(local, named)
    return this.localValue(text)
  }

  /** The resource that an ARN or a queue's URL names, and the same text for the local account and Region. */
  #importIn(text: string): { readonly named: Import; readonly local: string } | undefined {
    const name = QUEUE_URL.exec(text)?.[1]
    if (name !== undefined) return { named: { kind: 'queue', name }, local: this.#options.queueUrl(name) }
    const named = importOf(text)
    return named && { named, local: localArn(text, this.#options) }
  }

  /** Creates a table's stand-in, or adds to it. A table that exists already is left alone. */
  async #table(name: string, description: JsonRecord): Promise<void> {
    const table: Import = { kind: 'table', name }
    const { standIns } = this.#options
    const created = this.#created.get(keyOf(table))
    if (created === undefined && (await this.#exists(table))) return
    // It is listed even if the app knows the keys, because the user may want to add indexes.
    const ownKeys = recordsIn(description['KeySchema']).map((key) => key['AttributeName'])
    const keys = standIns.use(keyOf(table), ownKeys.join())
    const isSet = standIns.given(keyOf(table)) !== undefined
    const known = created?.properties ?? (isSet ? parseTableKeys(keyOf(table), keys) : {})
    const properties = {
      ...mergeTables(name, known, description),
      StreamSpecification: { StreamViewType: 'NEW_AND_OLD_IMAGES' },
    }
    if (!isDeepStrictEqual(created?.properties, properties)) await this.#create(table, properties)
  }

  async #exists(one: Import): Promise<boolean> {
    return (await findImport(one, this.#options)) !== undefined
  }

  /** Creates a stand-in, or updates a table's. */
  async #create(one: Import, more: JsonRecord, neededBy?: string): Promise<ProvisionedResource> {
    const { kind, name } = one
    const { type, namedBy } = KINDS[kind]
    const provider = this.#options.providers.get(type)
    if (provider?.update === undefined) throw new NotEmulated(`the local cloud does not run ${type}`)
    const properties = { ...more, [namedBy]: name, ...(kind === 'queue' && queueSettings(name)) }
    const request = { logicalId: name, type, properties, generatedName: name }
    const before = kind === 'table' ? this.#created.get(keyOf(one)) : undefined
    const provisioned = await (before === undefined
      ? provider.provision(request)
      : provider.update(request, { ...before.provisioned, properties: before.properties }))
    this.#created.set(keyOf(one), { ...one, properties, provisioned, neededBy })
    return provisioned
  }
}

/** For a table, this is also the name of the stand-in that holds its keys. */
function keyOf({ kind, name }: Import): string {
  return `${kind}:${name}`
}

/** The real settings are unknown. These suit every sender, and a function with a timeout of up to 15 minutes. */
function queueSettings(name: string): JsonRecord {
  return {
    VisibilityTimeout: 900,
    ...(name.endsWith('.fifo') && { FifoQueue: true, ContentBasedDeduplication: true }),
  }
}
