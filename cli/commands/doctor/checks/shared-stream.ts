import { DescribeTableCommand } from '@aws-sdk/client-dynamodb'
import { isNotFound } from '../../../../lib/errors.js'
import { filtersByItem, sharedStreamAdvice } from '../../../../lib/table-advice.js'
import { ignoreDenials } from '../../denied-reads.js'
import { isDenied } from '../../errors.js'
import type { AwsClients } from '../../shared/aws/clients.js'
import { listMappings, type Mapping } from '../../shared/aws/mappings.js'
import { type Answer, type Check, warning } from '../check.js'
import type { ConsumerContext, DoctorContext } from '../context.js'

/**
 * Names each function that gets the items of the outbox or an inbox from their table's stream. It reports nothing about
 * Pipes, or about a table that the role may not look at, because no grant has those rights.
 */
export const sharedStream: Check<ConsumerContext & Partial<Pick<DoctorContext, 'outbox'>>> = {
  name: 'shared stream',
  run: async ({ clients, outbox, consumers }) => {
    // The check `consumers` says why they cannot be read.
    const { read = [] } = (await consumers().catch(() => undefined)) ?? {}
    const tableNames = [outbox?.tableName, ...read.map(({ consumer }) => consumer?.inbox?.tableName)]
    const answers: Answer[] = []
    for (const tableName of new Set(tableNames.flatMap((name) => name ?? [])))
      for (const mapping of await ignoreDenials(() => listStreamMappings(clients, tableName))) {
        const functionName = mapping.FunctionArn?.replace(/^.*?:function:/, '') ?? ''
        if (functionName === outbox?.relayFunctionName || !getsEveryItem(mapping)) continue
        const { what, fix } = sharedStreamAdvice(functionName, tableName)
        answers.push(warning(what, fix))
      }
    return answers
  },
}

async function listStreamMappings(clients: AwsClients, TableName: string): Promise<Mapping[]> {
  try {
    const { Table } = await clients.dynamodb.send(new DescribeTableCommand({ TableName }))
    const EventSourceArn = Table?.LatestStreamArn
    return EventSourceArn === undefined ? [] : await listMappings(clients, { EventSourceArn })
  } catch (error) {
    if (isDenied(error) || isNotFound(error)) return []
    throw error
  }
}

/** Lambda does not list a filter that is encrypted with your own key. */
function getsEveryItem({ State, KMSKeyArn, FilterCriteria }: Mapping): boolean {
  return State !== 'Disabled' && !KMSKeyArn && !filtersByItem(FilterCriteria?.Filters)
}
