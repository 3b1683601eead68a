import { DescribeTimeToLiveCommand, type TableDescription } from '@aws-sdk/client-dynamodb'
import { paginateListEventSourceMappings } from '@aws-sdk/client-lambda'
import { ENVIRONMENT } from '../../../../lib/environment.js'
import { isNotFound } from '../../../../lib/errors.js'
import { ATTRIBUTE, OWNER_INDEX } from '../../../../lib/store/layout.js'
import {
  orderRisks,
  outboxIndexRisks,
  proposedTtlAttribute,
  streamReaderRisks,
  type TableRisk,
  type TableShape,
  ttlCaution,
  VIEW_TYPE_CAUTION,
} from '../../../../lib/table-advice.js'
import { tableKeyNames } from '../../shared/aws/table-keys.js'
import { type Answer, type Check, ok, problem, unknown } from '../check.js'

export const tableExists: Check = {
  name: 'table',
  run: async ({ table, outbox: { tableName } }) => {
    try {
      const { TableStatus } = await table()
      return TableStatus === 'ACTIVE' || TableStatus === 'UPDATING'
        ? ok(`${tableName} is ${TableStatus}`)
        : problem(
            `${tableName} is ${TableStatus}`,
            'wait until it is ACTIVE, or see docs/restore.md#restore-from-a-backup',
          )
    } catch (error) {
      if (!isNotFound(error)) throw error
      return problem(
        `There is no table ${tableName}`,
        `check --table and --region; if the table was deleted, restore its last backup, ${tableName}$DeletedTableBackup, under its old name; see docs/restore.md#restore-a-deleted-table`,
      )
    }
  },
}

/** https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_DescribeTable.html */
export const tableKeys: Check = {
  name: 'keys',
  run: async ({ table, outbox: { keys } }) => {
    const { KeySchema = [], AttributeDefinitions = [] } = await table()
    const configured = [keys.partitionKey, ...(keys.sortKey === undefined ? [] : [keys.sortKey])]
    const there = tableKeyNames({ KeySchema })
    if (configured.join() !== there.join())
      return problem(
        `The table's keys are ${there.join(' and ')}, but the outbox is configured with ${configured.join(' and ')}`,
        `keys: { partitionKey: '${there[0]}'${there[1] === undefined ? '' : `, sortKey: '${there[1]}'`} }`,
      )
    const odd = configured.filter(
      (name) =>
        AttributeDefinitions.find(({ AttributeName }) => AttributeName === name)?.AttributeType !== 'S',
    )
    return odd.length === 0
      ? ok(`${configured.join(' and ')}, strings`)
      : problem(`Key attribute ${odd.join(', ')} is not a string`, 'use a table with string keys')
  },
}

/** https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_DescribeTimeToLive.html */
export const tableTtl: Check = {
  name: 'time to live',
  run: async ({ clients, outbox: { tableName, ttlAttribute, environment }, consumers }) => {
    const { TimeToLiveDescription } = await clients.dynamodb.send(
      new DescribeTimeToLiveCommand({ TableName: tableName }),
    )
    const { AttributeName: there, TimeToLiveStatus: status = 'DISABLED' } = TimeToLiveDescription ?? {}
    const proposed = proposedTtlAttribute(ttlAttribute)
    if (status !== 'ENABLED' && status !== 'ENABLING')
      return problem(
        `It is ${status}: published events never expire`,
        `timeToLiveAttribute: '${proposed}' on the table, and ttlAttribute: '${proposed}' on the outbox. ${ttlCaution(proposed)}. If you have restored the table, switch TTL on with the attribute that it had instead; see docs/restore.md#restore-a-deleted-table`,
      )
    // With only `--table`, nothing says which name the outbox writes.
    const isKnown = Boolean(environment[ENVIRONMENT.ttlAttribute])
    const mismatch = (writer: string, written: string, fix: string): Answer =>
      problem(
        `The table's TTL attribute is ${there}, but ${writer} writes ${written}, so its items never expire`,
        fix,
      )
    if (isKnown && there !== ttlAttribute)
      return mismatch('the outbox', ttlAttribute, `ttlAttribute: '${there}' on the outbox`)
    // The check `consumers` says why they cannot be read.
    const { read = [] } = (await consumers().catch(() => undefined)) ?? {}
    const ofInboxes = read.flatMap(({ consumer }) =>
      consumer?.inbox?.tableName === tableName && consumer.inbox.ttlAttribute !== there
        ? mismatch(
            `the inbox of ${consumer.name}`,
            consumer.inbox.ttlAttribute,
            `ttlAttribute: '${there}' in that consumer's inbox`,
          )
        : [],
    )
    return ofInboxes.length > 0 ? ofInboxes : ok(`enabled on ${there}`)
  },
}

const NEW_IMAGES: ReadonlySet<string | undefined> = new Set(['NEW_IMAGE', 'NEW_AND_OLD_IMAGES'])

export const tableStream: Check = {
  name: 'stream',
  run: async ({ table }) => {
    const { StreamSpecification: stream } = await table()
    if (stream?.StreamEnabled !== true)
      return problem(
        'The table has no stream: the relay gets nothing',
        'dynamoStream: StreamViewType.NEW_IMAGE on the table; if someone switched it off, see docs/restore.md#reconnect-the-stream',
      )
    return NEW_IMAGES.has(stream.StreamViewType)
      ? ok(`with ${stream.StreamViewType}`)
      : problem(
          `The stream has ${stream.StreamViewType}, without new images, so the relay cannot read the events`,
          `dynamoStream: StreamViewType.NEW_AND_OLD_IMAGES on the table. ${VIEW_TYPE_CAUTION}`,
        )
  },
}

export const ownerIndex: Check = {
  name: 'index',
  run: async ({ table }) => {
    const { GlobalSecondaryIndexes = [], AttributeDefinitions = [] } = await table()
    const index = GlobalSecondaryIndexes.find(({ IndexName }) => IndexName === OWNER_INDEX)
    const fix = "add OUTBOX_INDEX from 'serverless-outbox/cdk' to the table's globalSecondaryIndexes"
    if (index === undefined) return problem(`The table has no index ${OWNER_INDEX}: nothing is retried`, fix)
    const keys = (index.KeySchema ?? []).map(({ AttributeName, KeyType }) => `${KeyType} ${AttributeName}`)
    const isTyped = [ATTRIBUTE.shard, ATTRIBUTE.due].every((name) =>
      AttributeDefinitions.some(
        ({ AttributeName, AttributeType }) => AttributeName === name && AttributeType === 'S',
      ),
    )
    const wanted = `HASH ${ATTRIBUTE.shard},RANGE ${ATTRIBUTE.due}`
    const projection = index.Projection?.ProjectionType
    if (keys.join() !== wanted || !isTyped || projection !== 'KEYS_ONLY')
      return problem(
        `${OWNER_INDEX} has ${keys.join()} and ${projection}, but needs ${wanted}, KEYS_ONLY`,
        fix,
      )
    return index.IndexStatus === 'ACTIVE' || index.IndexStatus === 'UPDATING'
      ? ok(`${OWNER_INDEX} is ${index.IndexStatus}`)
      : problem(
          `${OWNER_INDEX} is ${index.IndexStatus}`,
          'wait until it is ACTIVE, which can take hours for a large table',
        )
  },
}

/** Reports nothing if the table's other settings suit the outbox. */
export const tableSettings: Check = {
  name: 'table settings',
  run: async ({ table, outbox: { keys, ttlAttribute, environment } }) => {
    const described = await table()
    const layout = { keys, ttlAttribute: environment[ENVIRONMENT.archiveBucket] ? undefined : ttlAttribute }
    const answers = [...orderRisks(keys), ...outboxIndexRisks(shapeOf(described), layout)].map(riskAnswer)
    if (described.MultiRegionConsistency === 'STRONG')
      answers.push(
        problem(
          'The table has strong multi-Region consistency, so every transaction fails',
          'use a table with eventual consistency; see docs/multi-region.md',
        ),
      )
    return answers
  },
}

/** Reports nothing unless there are too many. DynamoDB does not list a stream's readers, so only functions are seen. */
export const streamReaders: Check = {
  name: 'stream readers',
  run: async ({ clients, table, region }) => {
    const { LatestStreamArn: EventSourceArn, Replicas = [] } = await table()
    if (EventSourceArn === undefined) return []
    const readers: string[] = []
    for await (const page of paginateListEventSourceMappings({ client: clients.lambda }, { EventSourceArn }))
      for (const { FunctionArn = '', State } of page.EventSourceMappings ?? [])
        if (State !== 'Disabled') readers.push(FunctionArn.replace(/^.*?:function:/, ''))
    const isGlobal = Replicas.some(({ RegionName }) => RegionName !== region)
    return streamReaderRisks(readers, isGlobal).map(riskAnswer)
  },
}

/** The check cannot see the load or auto scaling, which decide about throttling, or whether any consumer needs order. */
function riskAnswer({ id, what, fix }: TableRisk): Answer {
  return id === 'indexKeyType' ? problem(what, fix) : unknown(what, fix)
}

function shapeOf(table: TableDescription): TableShape {
  const { AttributeDefinitions = [], GlobalSecondaryIndexes = [], LocalSecondaryIndexes = [] } = table
  return {
    types: new Map(
      AttributeDefinitions.map(({ AttributeName = '', AttributeType = '' }) => [
        AttributeName,
        AttributeType,
      ]),
    ),
    writeUnits: writeUnitsOf(table),
    // A local index has no throughput of its own, so it counts as unlimited.
    indexes: [...GlobalSecondaryIndexes, ...LocalSecondaryIndexes].map((index) => ({
      name: index.IndexName ?? '',
      keyNames: (index.KeySchema ?? []).map(({ AttributeName = '' }) => AttributeName),
      writeUnits: writeUnitsOf(index),
    })),
  }
}

type Throughput = Pick<TableDescription, 'KeySchema' | 'ProvisionedThroughput' | 'OnDemandThroughput'>

/** On demand, DynamoDB reports 0 provisioned units, and -1 if there is no maximum. */
function writeUnitsOf({ ProvisionedThroughput, OnDemandThroughput }: Throughput): number {
  const limits = [ProvisionedThroughput?.WriteCapacityUnits, OnDemandThroughput?.MaxWriteRequestUnits]
  return limits.find((units = 0) => units > 0) ?? Number.POSITIVE_INFINITY
}
