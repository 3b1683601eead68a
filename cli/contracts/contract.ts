import type { EventDefinition } from '../../lib/event/event-types.js'
import type { JsonSchema } from './schema.js'

/** The contract for one version of an event. */
export interface Contract {
  readonly type: string
  readonly version: number
  readonly names: ContractNames
  /** The schema of the whole `detail`, including the metadata. */
  readonly schema: JsonSchema
  /** The `detail` that a consumer with this definition accepts. Here, a field with a default is optional. */
  readonly accepted: JsonSchema
  readonly hasUpcast: boolean
}

/** What an event type is called in files and in TypeScript. */
interface ContractNames {
  /** A name that is safe in file systems and URLs: `order.placed`. */
  readonly file: string
  /** The name of the TypeScript type: `OrderPlaced`. */
  readonly type: string
}

/** The names of an event type. @throws ContractsError when it contains no ASCII letter or digit */
export function contractNames(eventType: string): ContractNames {
  const latin = eventType.normalize('NFD').replace(/\p{M}/gu, '')
  const file = latin.replace(/[^A-Za-z0-9._-]+/g, '-').replace(/^[.-]+/, '')
  const type = latin
    .split(/[^A-Za-z0-9]+/)
    .map((word) => word.charAt(0).toUpperCase() + word.slice(1))
    .join('')
    .replace(/^\d+/, '')
    // json-schema-to-typescript capitalises a letter after a digit, so we do too.
    .replace(/\d+[a-z]/g, (text) => text.toUpperCase())
  if (type === '')
    throw new ContractsError(
      `Expected the type of event \`${eventType}\` to contain a letter from A to Z, ` +
        'because files and TypeScript types are named after it',
    )
  return { file, type: type.charAt(0).toUpperCase() + type.slice(1) }
}

/** Contracts cannot be generated from the input. The message explains the problem and the fix. */
export class ContractsError extends Error {
  override readonly name: string = 'ContractsError'
}

/** The parts of an event definition that go into its contract. */
export type DescribedEvent = Pick<
  EventDefinition,
  'type' | 'version' | 'aggregateType' | 'schema' | 'transforms' | 'shape' | 'upcast' | 'source'
>

/** A contract names its source in `$comment`, because strict validators refuse an unknown keyword. */
export const SOURCE_COMMENT = 'EventBridge source: '

/** Returns undefined if the event's definition names no source. */
export function readContractSource({ $comment }: JsonSchema): string | undefined {
  const hasSource = typeof $comment === 'string' && $comment.startsWith(SOURCE_COMMENT)
  return hasSource ? $comment.slice(SOURCE_COMMENT.length) : undefined
}

/** The names of the files of one version of an event. */
interface ContractFiles {
  readonly schema: string
  readonly types: string
}

export function contractFiles(file: ContractNames['file'], version: number): ContractFiles {
  return { schema: `${file}.v${version}.schema.json`, types: `${file}.v${version}.ts` }
}
