import { Token } from 'aws-cdk-lib'
import type { ITable } from 'aws-cdk-lib/aws-dynamodb'
import { ATTRIBUTE, OWNER_INDEX } from '../../store/layout.js'
import { proposedTtlAttribute, ttlCaution, USE_OWN_TABLE, VIEW_TYPE_CAUTION } from '../../table-advice.js'

/**
 * The features of an imported table. The CDK cannot inspect the table, so you declare them. If one is missing,
 * `cdk synth` fails and prints the commands that add it.
 */
export interface TableFeatures {
  /** The index `outbox-by-owner`: partition key `obShard`, sort key `obDue` (both `S`), projection `KEYS_ONLY`. @default false */
  readonly ownerIndex?: boolean
  /** Time to live, enabled on the attribute `ttlAttribute`. @default false */
  readonly timeToLive?: boolean
  /** A stream with the view type `NEW_IMAGE` or `NEW_AND_OLD_IMAGES`. @default false */
  readonly newImages?: boolean
}

/** Reports what an imported table lacks according to `tableHas`, with the commands that add it. */
export function validateImportedTable(table: ITable, has: TableFeatures, ttlAttribute: string): string[] {
  const commands = commandsOf(table, ttlAttribute)
  const errors: string[] = validateStreamArn(table)
  if (has.newImages !== true) {
    errors.push(
      withCommands(
        'The table needs a stream with new images. ' +
          `If it has a stream of another view type that anything else reads, ${USE_OWN_TABLE}. ${VIEW_TYPE_CAUTION}. ` +
          'To use this table, disable a stream of another view type first, and run these commands. ' +
          'If a reader needs old images, replace NEW_IMAGE with NEW_AND_OLD_IMAGES.',
        commands.newImages,
        'Then import the table with `tableStreamArn` (the second command prints it) and set `tableHas.newImages: true`.',
      ),
    )
  } else if (table.tableStreamArn === undefined || isWildcard(table.tableStreamArn)) {
    errors.push(
      withCommands(
        'The table must be imported with `tableStreamArn`, by `Table.fromTableAttributes`. This prints it:',
        commands.newImages.slice(1),
      ),
    )
  }
  if (has.timeToLive !== true) errors.push(...missingTtlErrors(table, ttlAttribute, ''))
  if (has.ownerIndex !== true) {
    errors.push(
      withCommands(
        `The table needs the index \`${OWNER_INDEX}\`. A table with provisioned capacity also needs \`ProvisionedThroughput\` in \`Create\`.`,
        commands.ownerIndex,
        'Then set `tableHas.ownerIndex: true`.',
      ),
    )
  }
  return errors
}

export function validateStreamArn({
  tableName,
  tableStreamArn = '',
}: Pick<ITable, 'tableName' | 'tableStreamArn'>): string[] {
  const named = Token.isUnresolved(tableStreamArn)
    ? undefined
    : /:table\/([^/]+)\/stream\//.exec(tableStreamArn)?.[1]
  if (named === undefined || Token.isUnresolved(tableName) || named === tableName) return []
  return [
    `Expected \`tableStreamArn\` to belong to the table \`${tableName}\`, got \`${named}\`: the relay would read another table's stream.`,
  ]
}

/** `TableV2.replica` returns a wildcard ARN. It works in policies, but a mapping cannot read it. */
function isWildcard(streamArn: string): boolean {
  return streamArn.endsWith('/stream/*')
}

/** @param parent the path of the prop that holds `tableHas`, with a trailing dot; empty for top-level props */
export function missingTtlErrors(table: ITable, ttlAttribute: string, parent: string): string[] {
  const proposed = proposedTtlAttribute(ttlAttribute)
  return [
    withCommands(
      'The table needs time to live, and can have only one attribute for it. If yours has one, set ' +
        `\`${parent}ttlAttribute\` to its name. If not, run this command and set \`${parent}ttlAttribute: '${proposed}'\`. ` +
        `${ttlCaution(proposed)}.`,
      commandsOf(table, proposed).timeToLive,
      `Then set \`${parent}tableHas.timeToLive: true\`.`,
    ),
  ]
}

function commandsOf(table: ITable, ttlAttribute: string): TableCommands {
  return tableCommands({
    tableName: Token.isUnresolved(table.tableName) ? '<table name>' : table.tableName,
    region: Token.isUnresolved(table.env.region) ? undefined : table.env.region,
    ttlAttribute,
  })
}

function withCommands(need: string, commands: readonly string[], after?: string): string {
  const lines = [need, ...commands.map((command) => `    ${command}`)]
  return (after === undefined ? lines : [...lines, `  ${after}`]).join('\n')
}

/** The AWS CLI commands that add each feature to a table that no CDK app manages. */
interface TableCommands {
  readonly newImages: readonly string[]
  readonly timeToLive: readonly string[]
  readonly ownerIndex: readonly string[]
}

interface NamedTable {
  readonly tableName: string
  /** Defaults to the caller's configuration. */
  readonly region?: string
  readonly ttlAttribute: string
}

function tableCommands({ tableName, region, ttlAttribute }: NamedTable): TableCommands {
  const aws = (command: string, options: string): string =>
    `aws dynamodb ${command} --table-name ${tableName}${region === undefined ? '' : ` --region ${region}`} ${options}`
  const index = {
    Create: {
      IndexName: OWNER_INDEX,
      KeySchema: [
        { AttributeName: ATTRIBUTE.shard, KeyType: 'HASH' },
        { AttributeName: ATTRIBUTE.due, KeyType: 'RANGE' },
      ],
      Projection: { ProjectionType: 'KEYS_ONLY' },
    },
  }
  return {
    newImages: [
      aws('update-table', '--stream-specification StreamEnabled=true,StreamViewType=NEW_IMAGE'),
      aws('describe-table', '--query Table.LatestStreamArn --output text'),
    ],
    timeToLive: [
      aws('update-time-to-live', `--time-to-live-specification Enabled=true,AttributeName=${ttlAttribute}`),
    ],
    ownerIndex: [
      aws(
        'update-table',
        `--attribute-definitions AttributeName=${ATTRIBUTE.shard},AttributeType=S AttributeName=${ATTRIBUTE.due},AttributeType=S --global-secondary-index-updates '${JSON.stringify([index])}'`,
      ),
    ],
  }
}
