import { expect, it } from 'vitest'
import { type Deployment, PATTERN, runCheck } from '../set-up.js'

it.each<[string, string, Deployment, string]>([
  [
    'relay mapping',
    'a missing mapping',
    { mapping: null },
    'There is no mapping uuid: events wait for the sweeper',
  ],
  [
    'relay mapping',
    'a mapping whose last invocation failed',
    { mapping: { LastProcessingResult: 'PROBLEM: Function call failed' } },
    'It is Enabled, its last result: PROBLEM: Function call failed',
  ],
  [
    'mapping source',
    'a mapping that reads another stream',
    { mapping: { EventSourceArn: 'arn:old' } },
    "The relay's mapping reads arn:old, but the table's stream is arn:stream",
  ],
  [
    'mapping filter',
    'a filter for another Region',
    { mapping: { FilterCriteria: { Filters: [{ Pattern: PATTERN.replace('us-', 'eu-') }] } } },
    `The filter should select only new rows written in us-east-1, but it is ${PATTERN.replace('us-', 'eu-')}`,
  ],
  [
    'mapping settings',
    'settings that lose or reorder events',
    { mapping: { StartingPosition: 'LATEST', ParallelizationFactor: 2, MaximumRecordAgeInSeconds: -1 } },
    'it starts at LATEST, which skips events; its parallelization factor is 2: events of an aggregate lose their order; it has no maximum record age: a day-long outage loses records in the stream',
  ],
  [
    'mapping settings',
    'ignored partial responses and a missing on-failure queue',
    { mapping: { FunctionResponseTypes: [], DestinationConfig: {} } },
    'it ignores partial responses: delivered events are sent again; it has no on-failure queue: discarded records are not reported',
  ],
])('the "%s" check reports %s', async (check, _, deployment, what) => {
  expect(await runCheck(check, deployment)).toEqual([
    { check, result: 'problem', what, mend: expect.any(String) },
  ])
})

it('accepts a filter that is only formatted differently', async () => {
  const mapping = {
    FilterCriteria: { Filters: [{ Pattern: JSON.stringify(JSON.parse(PATTERN), undefined, 2) }] },
  }
  expect(await runCheck('mapping filter', { mapping })).toMatchObject([
    { check: 'mapping filter', result: 'ok', what: 'new rows written in us-east-1' },
  ])
})

it.each<[string, Deployment, string]>([
  [
    'an old stream',
    { mapping: { EventSourceArn: 'arn:table/table/stream/old' } },
    "set tableStreamArn: 'arn:stream'",
  ],
  [
    'a stream that is off',
    {
      mapping: { EventSourceArn: 'arn:table/table/stream/old' },
      table: { LatestStreamArn: 'arn:table/table/stream/old', StreamSpecification: undefined },
    },
    'switch the stream on first',
  ],
  ["another table's stream", { mapping: { EventSourceArn: 'arn:table/tables/stream/1' } }, 'pass this table'],
])('suggests a fix for a relay that reads %s', async (_, deployment, step) => {
  expect(await runCheck('mapping source', deployment)).toMatchObject([
    { result: 'problem', mend: expect.stringContaining(step) },
  ])
})
