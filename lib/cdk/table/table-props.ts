// The settings that an app can give the table that the outbox creates. None of them replaces the table.

import type { Attribute, GlobalSecondaryIndexPropsV2, ITable, TablePropsV2 } from 'aws-cdk-lib/aws-dynamodb'
import { OWNER_INDEX } from '../../store/layout.js'
import { isPlainObject } from '../../util/json.js'
import { FLAG, NO_MAXIMUM, type PropTypes, validateInteger, validationError } from '../synth/validation.js'

export interface TableChoice {
  readonly table?: ITable
  readonly tableProps?: Partial<TablePropsV2>
}

const NAMES: readonly (keyof TablePropsV2)[] = [
  'globalSecondaryIndexes',
  'warmThroughput',
  'deletionProtection',
]

/**
 * What a new on-demand table or index has. Warm throughput cannot be lowered.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/warm-throughput-scenarios.html
 */
const MIN_WARM_THROUGHPUT = { readUnitsPerSecond: 12_000, writeUnitsPerSecond: 4_000 } as const

export const TABLE_PROP_TYPES: PropTypes = {
  tableProps: { expected: 'an object such as `{ deletionProtection: true }`', accepts: isPlainObject },
  'tableProps.globalSecondaryIndexes': {
    expected: 'an array of indexes such as `{ indexName, partitionKey }`',
    accepts: (value) => Array.isArray(value) && value.every((index) => typeof index?.indexName === 'string'),
  },
  'tableProps.deletionProtection': FLAG,
}

export function validateTableProps({ table, tableProps }: TableChoice, ttlAttribute: string): string[] {
  if (!tableProps) return []
  if (table !== undefined) return ['Expected no `tableProps` with `table`. Set them on your table.']
  return [
    ...validateNames('tableProps', tableProps, NAMES),
    ...validateWarmThroughput('tableProps.warmThroughput', tableProps.warmThroughput),
    ...(tableProps.globalSecondaryIndexes ?? []).flatMap((index, at) => {
      const path = `tableProps.globalSecondaryIndexes[${at}]`
      return [
        ...validateKeys(path, index),
        ...validateWarmThroughput(`${path}.warmThroughput`, index.warmThroughput),
        ...validateIndex(index, ttlAttribute),
      ]
    }),
  ]
}

function validateNames(path: string, props: object, known: readonly string[]): string[] {
  return Object.keys(props)
    .filter((name) => !known.includes(name))
    .map((name) => validationError(path, `have only ${known.join(', ')}`, name))
}

function validateWarmThroughput(path: string, units: unknown): string[] {
  if (units === undefined || units === null) return []
  if (!isPlainObject(units) || Object.values(units).every((value) => value === undefined))
    return [`Expected \`${path}\` to be an object such as \`{ writeUnitsPerSecond: 8000 }\``]
  return [
    ...validateNames(path, units, Object.keys(MIN_WARM_THROUGHPUT)),
    ...Object.entries(MIN_WARM_THROUGHPUT).flatMap(([name, min]) =>
      validateInteger(
        `${path}.${name}`,
        (units[name] ?? min) as number,
        min,
        NO_MAXIMUM,
        'DynamoDB starts with that many',
      ),
    ),
  ]
}

function validateKeys(path: string, index: GlobalSecondaryIndexPropsV2): string[] {
  const { partitionKey, partitionKeys, sortKey, sortKeys } = index
  const isKey = (key?: Attribute): boolean => typeof key?.name === 'string' && /^[SNB]$/.test(key.type)
  const areKeys = (keys: Attribute[] = []): boolean => Array.isArray(keys) && keys.every(isKey)
  const check = (name: string, isValid: boolean, expected: string): string[] =>
    isValid
      ? []
      : [
          `Expected \`${path}.${name}\` to be ${expected} such as \`{ name: 'customerId', type: AttributeType.STRING }\``,
        ]
  return [
    ...check('partitionKey', partitionKeys !== undefined || isKey(partitionKey), 'an attribute'),
    ...check('sortKey', sortKey === undefined || isKey(sortKey), 'an attribute'),
    ...check('partitionKeys', areKeys(partitionKeys), 'an array of attributes'),
    ...check('sortKeys', areKeys(sortKeys), 'an array of attributes'),
  ]
}

function validateIndex(index: GlobalSecondaryIndexPropsV2, ttlAttribute: string): string[] {
  const { indexName, partitionKey, partitionKeys, sortKey, sortKeys } = index
  if (indexName === OWNER_INDEX)
    return [
      `Expected no index \`${indexName}\` in \`tableProps\`. The outbox adds that index itself, so remove it.`,
    ]
  // As a number, such a key would make DynamoDB delete the app's items. As a string, it would reject the outbox's writes.
  if ([partitionKey, partitionKeys, sortKey, sortKeys].flat().some((key) => key?.name === ttlAttribute))
    return [
      `Expected the index \`${indexName}\` in \`tableProps\` not to have the key \`${ttlAttribute}\`, which is the table's TTL attribute. Give your attribute another name.`,
    ]
  return []
}
