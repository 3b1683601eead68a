import { QueryCommand } from '@aws-sdk/lib-dynamodb'
import { isNotFound } from '../../../lib/errors.js'
import { OWNERS } from '../../../lib/store/layout.js'
import { OutboxStore } from '../../../lib/store/outbox-store.js'
import { OwnerIndex } from '../../../lib/store/owner-index.js'
import { rowKey } from '../../../lib/store/row.js'
import type { AggregateName } from '../arguments.js'
import { failAfterDenials, ignoreDenials, trackDenials } from '../denied-reads.js'
import { errorLine, isDenied } from '../errors.js'
import type { OperateOptions } from '../options.js'
import { withCommandTarget } from '../printed-command.js'
import { EXIT_CODE, type ExitCode, type Terminal, withConfirmationPlace } from '../terminal.js'
import { printable } from '../text.js'
import { type AwsClients, awsClients, awsPlace } from './aws/clients.js'
import { findOutbox, OnlyConsumers, type OutboxResources } from './aws/find-outbox.js'
import { warnOfIgnoredVariables } from './aws/ignored-variables.js'
import { readOutboxOfTable } from './aws/table-only.js'
import { isInApp } from './deployment/app-stacks.js'
import { createAccount } from './deployment/deployment.js'
import { selectRows } from './rows/select-rows.js'

interface Needs {
  /** Runs instead of the work if the stack has only consumers. @default - the command fails there */
  readonly withoutOutbox?: (clients: AwsClients, stack: string) => Promise<ExitCode>
}

/**
 * Finds the outbox and runs `work` on it. Any error is printed as one line, and gives exit code 1. So does a denied read.
 *
 * @param work receives the options with `--aggregate` resolved
 */
export function withOutbox<Options extends OperateOptions & { readonly aggregate?: AggregateName }>(
  options: Options,
  terminal: Terminal,
  work: (clients: AwsClients, outbox: OutboxResources, resolved: Options) => Promise<ExitCode>,
  { withoutOutbox }: Needs = {},
): Promise<ExitCode> {
  const run = async (): Promise<ExitCode> => {
    try {
      await warnOfIgnoredVariables(options, terminal)
      using clients = awsClients(await awsPlace(options))
      // Checks the Region's spelling first, because CloudFormation would blame the credentials.
      if (options.stack !== undefined) await clients.region()
      const account = createAccount(clients)
      const finish = (code: ExitCode, outbox?: OutboxResources): Promise<ExitCode> =>
        failAfterDenials(code, terminal, (part) => isInApp({ ...account, outbox }, part))
      let outbox: OutboxResources
      try {
        outbox = await readOutbox(clients, options, terminal)
      } catch (error) {
        const asksForOutbox = (options.outbox ?? options.table) !== undefined
        if (!(error instanceof OnlyConsumers) || withoutOutbox === undefined || asksForOutbox) throw error
        return await withConfirmationPlace(
          () => describePlace(clients, error.account),
          () => withoutOutbox(clients, error.stackName),
        ).then(finish)
      }
      const aggregate =
        options.aggregate && (await resolveAggregate(clients, outbox, options.aggregate, terminal))
      return await withConfirmationPlace(
        () => describePlace(clients, outbox.account),
        () => work(clients, outbox, aggregate === undefined ? options : { ...options, aggregate }),
      ).then((code) => finish(code, outbox))
    } catch (error) {
      terminal.error(printable(errorLine(error, options)))
      return EXIT_CODE.failed
    }
  }
  return withCommandTarget(options, () => trackDenials(run))
}

/** Only `doctor` can have both a stack and a table. It then checks that table against the stack's outbox. */
async function readOutbox(
  clients: AwsClients,
  options: OperateOptions,
  terminal: Terminal,
): Promise<OutboxResources> {
  const { stack, table, outbox } = options
  if (table === undefined) return findOutbox(clients, options)
  if (stack === undefined) return readOutboxOfTable(clients, table, terminal, outbox)
  return { ...(await findOutbox(clients, options)), tableName: table }
}

/** Leaves out the account if neither the stack nor the credentials name it, because STS may be out of reach. */
async function describePlace({ dynamodb, region }: AwsClients, ofStack: string | undefined): Promise<string> {
  const account = ofStack ?? (await dynamodb.config.credentials()).accountId
  return account === undefined ? region() : `account ${account}, ${await region()}`
}

/** Index entries to read for each candidate, in a table without a sort key. */
const MAX_LOOKED_AT = 10_000

/**
 * Both a type and an ID may contain slashes, so `shop/Order/42` can be split in two places. This returns the first
 * split that has rows. If none has, it splits at the first slash and prints how to choose another split.
 *
 * @throws CliError, the SDK's error
 */
export async function resolveAggregate(
  clients: AwsClients,
  outbox: OutboxResources,
  given: AggregateName,
  terminal: Pick<Terminal, 'error'>,
): Promise<AggregateName> {
  const { aggregateType, aggregateId } = given
  const candidates = splits(`${aggregateType}/${aggregateId}`)
  // If the type contains a slash, the user wrote it as %2F, so the split is not ambiguous.
  if (aggregateType.includes('/') || candidates.length < 2) return given
  try {
    for (const candidate of candidates)
      if (await ignoreDenials(() => hasRows(clients, outbox, candidate))) return candidate
  } catch (error) {
    // Ignore a missing table or a denial, because reading the archive works without the table.
    if (!isDenied(error) && !isNotFound(error)) throw error
  }
  terminal.error(
    printable(
      `Using the type ${aggregateType} and the ID ${aggregateId}. If the type contains a slash, write it as %2F.`,
    ),
  )
  return given
}

function splits(text: string): AggregateName[] {
  return [...text.matchAll(/\//g)]
    .map(({ index }) => ({ aggregateType: text.slice(0, index), aggregateId: text.slice(index + 1) }))
    .filter(({ aggregateType, aggregateId }) => !aggregateType.includes('#') && aggregateId !== '')
}

async function hasRows(
  clients: AwsClients,
  outbox: OutboxResources,
  aggregate: AggregateName,
): Promise<boolean> {
  if (outbox.keys.sortKey === undefined) return isInIndex(clients, outbox, aggregate)
  const { Count = 0 } = await clients.documents.send(
    new QueryCommand({
      TableName: outbox.tableName,
      KeyConditionExpression: '#partition = :partition',
      ExpressionAttributeNames: { '#partition': outbox.keys.partitionKey },
      ExpressionAttributeValues: {
        ':partition': rowKey({ ...aggregate, eventId: '' }, outbox.keys).partition,
      },
      Select: 'COUNT',
      Limit: 1,
    }),
  )
  return Count > 0
}

/** Without a sort key, only the index keeps an aggregate's rows together. */
async function isInIndex(
  { documents, region }: AwsClients,
  outbox: OutboxResources,
  aggregate: AggregateName,
): Promise<boolean> {
  const rows = selectRows(
    { owners: OWNERS, aggregate },
    {
      index: new OwnerIndex(documents, outbox),
      store: new OutboxStore(documents, outbox),
      region: await region(),
      maxLookedAt: MAX_LOOKED_AT,
      onCut: () => undefined,
    },
  )
  return (await rows.next()).done !== true
}
