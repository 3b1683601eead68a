import { archivePrefix, INBOX_PREFIX, OWNER_INDEX, PARTITION_PREFIX } from '../../../lib/store/layout.js'
import { transitionUpdate } from '../../../lib/store/transition-writes.js'
import { TRANSITIONS } from '../../../lib/store/transitions.js'
import type { Check, CheckContext } from '../check.js'
import { type Call, SOURCE } from '../probe/protocol.js'
import { AS_INTENDED, type Attempts, attempt, type Calls, type ItemCalls, tableCalls } from './attempts.js'
import { putEvents } from './probe.js'
import { mainLayout, VALUES } from './table.js'

interface PermissionCheck extends Pick<Check, 'id' | 'assumption' | 'dependents'> {
  readonly probe: string
  /** The output that holds the table's name. @default 'MainTable' */
  readonly table?: string
  readonly attempts: (pick: Pickers) => Attempts
}

interface Pickers {
  readonly row: ItemCalls
  readonly aggregate: ItemCalls
  readonly other: (...names: readonly OtherCall[]) => Calls
}

const FORGERIES = [
  'put',
  'update',
  'delete',
  'batchWrite',
  'partiqlInsert',
  'partiqlUpdate',
  'partiqlDelete',
  'transactUpdate',
  'transactDelete',
] as const

function forgedRows({ row, aggregate }: Pickers): Attempts {
  return { allowed: { ...aggregate(...FORGERIES), ...row('transactPut') }, denied: row(...FORGERIES) }
}

const CHECKS: readonly PermissionCheck[] = [
  {
    id: 'guard-table-policy',
    assumption:
      "`LeadingKeys` and `EnclosingOperation` work in a table's resource policy, so other roles can only add rows in a transaction.",
    dependents: ['lib/cdk/guards/guards.ts', 'lib/cdk/table/access.ts'],
    probe: 'Neighbour',
    attempts: forgedRows,
  },
  {
    id: 'guard-identity-policy',
    assumption:
      "`LeadingKeys` and `EnclosingOperation` work in a role's policy, so `grantWrite` protects rows in a table without a guard.",
    dependents: ['lib/cdk/grants/writers.ts', 'lib/cdk/table/access.ts'],
    probe: 'Writer',
    table: 'BlockedTable',
    attempts: forgedRows,
  },
  {
    id: 'guard-bus',
    assumption: "The bus policy stops other roles in the same account from using the outbox's source.",
    dependents: ['lib/cdk/guards/bus-guard.ts'],
    probe: 'Neighbour',
    attempts: ({ other }) => ({
      allowed: other('publish another source'),
      denied: other('publish', 'publish among others'),
    }),
  },
  {
    id: 'guard-queues-and-archive',
    assumption: 'Other roles cannot forge dead letters or stream failures, and cannot change the archive.',
    dependents: ['lib/cdk/guards/guards.ts'],
    probe: 'Neighbour',
    attempts: ({ other }) => ({
      allowed: other('count dead letters', 'list archive'),
      denied: other('send dead letter', 'send stream failure', 'write archive', 'delete from archive'),
    }),
  },
  {
    id: 'role-writer',
    assumption: '`grantWrite` allows transactions, but no other writes, no reads and no publishing.',
    dependents: ['lib/cdk/grants/writers.ts'],
    probe: 'Writer',
    attempts: ({ row, aggregate, other }) => ({
      allowed: {
        ...row('transactPut'),
        ...aggregate('transactPut', 'transactUpdate', 'transactDelete', 'transactCheck'),
      },
      denied: {
        ...aggregate('read', 'put', 'update', 'delete'),
        ...other('scan table', 'publish another source'),
      },
    }),
  },
  {
    id: 'role-relay',
    assumption:
      'The relay can read, publish and mark rows. It cannot add or delete them, or touch aggregates.',
    dependents: ['lib/cdk/relay.ts', 'lib/cdk/delivery.ts'],
    probe: 'Relay',
    attempts: ({ row, aggregate, other }) => ({
      allowed: { ...row('read', 'partiqlUpdate'), ...other('describe bus', 'publish') },
      denied: {
        ...row('transactPut', 'partiqlDelete'),
        ...aggregate('read', 'partiqlUpdate'),
        ...other('scan table', 'scan index', 'list archive', 'write archive'),
      },
    }),
  },
  {
    id: 'role-sweeper',
    assumption:
      'The sweeper can also search the index and delete rows. It cannot touch aggregates or read the archive.',
    dependents: ['lib/cdk/sweeper.ts', 'lib/cdk/archive.ts'],
    probe: 'Sweeper',
    attempts: ({ row, aggregate, other }) => ({
      allowed: {
        ...row('read', 'partiqlUpdate', 'partiqlDelete'),
        ...other('scan index', 'describe bus', 'publish', 'send dead letter'),
      },
      denied: {
        ...row('transactPut'),
        ...aggregate('read', 'partiqlUpdate', 'partiqlDelete'),
        ...other('scan table', 'list archive', 'delete from archive'),
      },
    }),
  },
  {
    id: 'role-redrive',
    assumption: 'The redrive function can redrive rows. It cannot delete them, publish, or touch aggregates.',
    dependents: ['lib/cdk/redrive.ts'],
    probe: 'Redrive',
    attempts: ({ row, aggregate, other }) => ({
      allowed: { ...row('read'), ...other('redrive') },
      denied: {
        ...row('delete'),
        ...aggregate('read', 'update'),
        ...other('scan table', 'publish another source'),
      },
    }),
  },
  {
    id: 'role-operator',
    assumption:
      "An operator's tag gets it past the guards, and `dynamodb:Attributes` stops it from changing an event.",
    dependents: ['lib/cdk/grants/operators.ts', 'lib/cdk/guards/guarded-roles.ts'],
    probe: 'Operator',
    attempts: ({ row, aggregate, other }) => ({
      allowed: {
        ...row('read'),
        ...other('redrive', 'scan index', 'publish', 'count dead letters', 'list archive'),
      },
      denied: {
        ...row('update', 'delete', 'transactPut'),
        ...aggregate('read'),
        ...other('scan table', 'publish another source', 'write archive'),
      },
    }),
  },
  {
    id: 'role-consumer',
    assumption: 'A consumer can read its own inbox records, but not those of another consumer.',
    dependents: ['lib/cdk/consumer/inbox.ts'],
    probe: 'FifoConsumer',
    table: 'FifoInbox',
    attempts: ({ other }) => ({
      allowed: other('read own inbox'),
      denied: other("read another's inbox", 'scan table', 'publish another source'),
    }),
  },
]

export const PERMISSION_CHECKS: readonly Check[] = CHECKS.map(
  ({ probe, table = 'MainTable', attempts, ...description }) => ({
    ...description,
    kind: 'requirement',
    dependents: [...description.dependents, 'docs/security.md'],
    expected: AS_INTENDED,
    run: (context) => {
      const tableName = context.output(table)
      const calls = otherCalls(context, tableName)
      const other: Pickers['other'] = (...names) =>
        Object.fromEntries(names.map((name) => [name, calls[name]]))
      return attempt(context, probe, attempts({ ...tableCalls(tableName, description.id), other }))
    },
  }),
)

type OtherCall = keyof ReturnType<typeof otherCalls>

function otherCalls(context: CheckContext, TableName: string) {
  const { output } = context
  const bus = output('MainBus')
  const Bucket = output('MainArchive')
  const Prefix = archivePrefix(output('MainName'))
  const missingRow = { partition: `${PARTITION_PREFIX}Fixture#absent`, sort: 'row' }
  const readInbox = (consumer: string): Call => ({
    operation: 'BatchGetItem',
    input: { RequestItems: { [TableName]: { Keys: [{ pk: `${INBOX_PREFIX}${consumer}#absent` }] } } },
  })
  const mixed = [SOURCE, 'neighbour'].map((Source) => ({
    EventBusName: bus,
    Source,
    DetailType: 'Probe',
    Detail: '{}',
  }))
  const send = (queue: string): Call => ({
    operation: 'SendMessage',
    input: { QueueUrl: output(queue), MessageBody: 'forged' },
  })
  return {
    'scan table': { operation: 'Scan', input: { TableName, Limit: 1 } },
    'scan index': { operation: 'Scan', input: { TableName, IndexName: OWNER_INDEX, Limit: 1 } },
    'read own inbox': readInbox('Fifo'),
    "read another's inbox": readInbox('Another'),
    redrive: {
      operation: 'UpdateItem',
      input: transitionUpdate(TRANSITIONS.redrive, missingRow, VALUES, mainLayout(context)),
    },
    'describe bus': { operation: 'DescribeEventBus', input: { Name: bus } },
    publish: putEvents(bus, SOURCE),
    'publish another source': putEvents(bus, 'neighbour'),
    'publish among others': { operation: 'PutEvents', input: { Entries: mixed } },
    'count dead letters': {
      operation: 'GetQueueAttributes',
      input: { QueueUrl: output('MainDeadLetters'), AttributeNames: ['ApproximateNumberOfMessages'] },
    },
    'send dead letter': send('MainDeadLetters'),
    'send stream failure': send('MainFailures'),
    'list archive': { operation: 'ListObjectsV2', input: { Bucket, Prefix } },
    'write archive': { operation: 'PutObject', input: { Bucket, Key: `${Prefix}forged`, Body: 'forged' } },
    'delete from archive': { operation: 'DeleteObject', input: { Bucket, Key: `${Prefix}forged` } },
  } satisfies Calls
}
