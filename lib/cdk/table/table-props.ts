// The settings that an app can give the table that the outbox creates. None of them replaces the table.

import type { GlobalSecondaryIndexPropsV2, ITable, TablePropsV2 } from 'aws-cdk-lib/aws-dynamodb'
import { OWNER_INDEX } from '../../store/layout.js'
import { isPlainObject } from '../../util/json.js'
import { FLAG, type PropTypes, validationError } from '../synth/validation.js'

const NAMES = ['globalSecondaryIndexes', 'warmThroughput', 'deletionProtection'] as const

export interface TableChoice {
  readonly table?: ITable
  readonly tableProps?: Pick<TablePropsV2, (typeof NAMES)[number]>
}

export const TABLE_PROP_TYPES: PropTypes = {
  tableProps: { expected: 'an object such as `{ deletionProtection: true }`', accepts: isPlainObject },
  'tableProps.globalSecondaryIndexes': {
    expected: 'an array of indexes such as `{ indexName, partitionKey }`',
    accepts: (value) => Array.isArray(value) && value.every((index) => typeof index?.indexName === 'string'),
  },
  'tableProps.warmThroughput': {
    expected: 'an object such as `{ writeUnitsPerSecond: 8000 }`',
    accepts: isPlainObject,
  },
  'tableProps.deletionProtection': FLAG,
}

export function validateTableProps({ table, tableProps }: TableChoice, ttlAttribute: string): string[] {
  if (!tableProps) return []
  if (table !== undefined) return ['Expected no `tableProps` with `table`. Set them on your table.']
  return [
    ...Object.keys(tableProps)
      .filter((name) => !NAMES.some((known) => known === name))
      .map((name) => validationError('tableProps', `have only ${NAMES.join(', ')}`, name)),
    ...(tableProps.globalSecondaryIndexes ?? []).flatMap((index) => validateIndex(index, ttlAttribute)),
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
