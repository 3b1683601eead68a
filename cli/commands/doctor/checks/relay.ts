import { ATTRIBUTE, OWNER } from '../../../../lib/store/layout.js'
import { parseJson } from '../../../../lib/util/json.js'
import { awsCommand } from '../../printed-command.js'
import { REPLACE_MAPPING } from '../../shared/aws/mappings.js'
import { type Check, ok, problem } from '../check.js'
import { suggestLogCommand } from '../log-command.js'
import { isSweeperPaused } from './pause.js'

/** https://docs.aws.amazon.com/lambda/latest/api/API_GetEventSourceMapping.html */
export const relayMapping: Check = {
  name: 'relay mapping',
  run: async (context) => {
    const { relayMappingId } = context.outbox
    const mapping = await context.mapping()
    if (mapping === undefined)
      return problem(`There is no mapping ${relayMappingId}: events wait for the sweeper`, REPLACE_MAPPING)
    const { UUID = relayMappingId, State, LastProcessingResult = '' } = mapping
    if (UUID !== relayMappingId)
      return problem(
        `The mapping ${relayMappingId} is gone, and the stack does not know ${UUID} (${State}): a deployment can fail, and the sweeper can overtake the relay`,
        REPLACE_MAPPING,
      )
    if (State === 'Disabled' && (await isSweeperPaused(context))) return []
    if (State === 'Disabled' || State === 'Disabling')
      return problem(
        `It is ${State}: events wait for the sweeper`,
        awsCommand(`lambda update-event-source-mapping --uuid ${UUID} --enabled`),
      )
    if (!LastProcessingResult.startsWith('PROBLEM')) return ok(`${State}`)
    const log = await suggestLogCommand(context.clients, context.outbox.relayFunctionName)
    return problem(`It is ${State}, its last result: ${LastProcessingResult}`, log ?? "see the relay's log")
  },
}

/** Drift detection may not cover mappings. */
const RESTORE = "set it back to what the stack's template has; see docs/operations.md#undo-a-manual-change"

/** Switching a stream off and on creates a new stream, which the existing mapping does not read. */
export const mappingSource: Check = {
  name: 'mapping source',
  run: async ({ mapping, table, outbox }) => {
    const found = await mapping()
    if (found === undefined) return []
    const { EventSourceArn } = found
    const { LatestStreamArn, StreamSpecification } = await table()
    const current = StreamSpecification?.StreamEnabled === true ? LatestStreamArn : undefined
    if (current !== undefined && EventSourceArn === current) return ok("the table's stream")
    const what = `The relay's mapping reads ${EventSourceArn}, but the table's stream is ${current ?? 'off'}`
    if (EventSourceArn?.includes(`:table/${outbox.tableName}/`) !== true)
      return problem(what, 'pass this table to the outbox as `table`, and deploy')
    const step =
      current === undefined
        ? 'switch the stream on first'
        : `set tableStreamArn: '${current}' on the outbox, and deploy`
    return problem(what, `${step}; see docs/restore.md#reconnect-the-stream`)
  },
}

/** https://docs.aws.amazon.com/lambda/latest/dg/invocation-eventfiltering.html */
export const mappingFilter: Check = {
  name: 'mapping filter',
  run: async ({ mapping, region }) => {
    const found = await mapping()
    if (found === undefined) return []
    const patterns = (found.FilterCriteria?.Filters ?? []).map(({ Pattern = '' }) => Pattern)
    const prefix = `${OWNER.relay}#${region}#`
    const wanted = JSON.stringify({ [ATTRIBUTE.shard]: { S: [{ prefix }] } })
    if (
      patterns.length === 1 &&
      patterns[0]?.includes('"INSERT"') &&
      compactJson(patterns[0]).includes(wanted)
    )
      return ok(`new rows written in ${region}`)
    return problem(
      patterns.length === 0
        ? 'There is no filter, so every change to the table invokes the relay'
        : `The filter should select only new rows written in ${region}, but it is ${patterns.join(', ')}`,
      RESTORE,
    )
  },
}

/** Removes white space, in case someone edited the pattern by hand. */
function compactJson(pattern: string): string {
  return JSON.stringify(parseJson(pattern) ?? null)
}

/** Without these settings, events get lost or stuck. https://docs.aws.amazon.com/lambda/latest/dg/services-ddb-params.html */
export const mappingSettings: Check = {
  name: 'mapping settings',
  run: async ({ mapping }) => {
    const found = await mapping()
    if (found === undefined) return []
    const {
      StartingPosition,
      FunctionResponseTypes = [],
      ParallelizationFactor = 1,
      MaximumRecordAgeInSeconds = -1,
      DestinationConfig,
    } = found
    const problems = [
      StartingPosition !== 'TRIM_HORIZON' && `it starts at ${StartingPosition}, which skips events`,
      !FunctionResponseTypes.includes('ReportBatchItemFailures') &&
        'it ignores partial responses: delivered events are sent again',
      ParallelizationFactor !== 1 &&
        `its parallelization factor is ${ParallelizationFactor}: events of an aggregate lose their order`,
      MaximumRecordAgeInSeconds <= 0 &&
        'it has no maximum record age: a day-long outage loses records in the stream',
      DestinationConfig?.OnFailure?.Destination === undefined &&
        'it has no on-failure queue: discarded records are not reported',
    ].filter((found) => found !== false)
    return problems.length === 0
      ? ok('starts at the oldest record, reports partial failures')
      : problem(problems.join('; '), RESTORE)
  },
}
