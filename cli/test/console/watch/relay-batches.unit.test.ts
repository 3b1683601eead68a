import { expect, it } from 'vitest'
import type { SelectedRow } from '../../../commands/shared/rows/row-summary.js'
import { Journeys } from '../../../console/watch/journeys.js'
import { RelayBatches } from '../../../console/watch/relay-batches.js'

const journeys = new Journeys()
const batches = new RelayBatches(journeys)
const texts = (eventId: string) => journeys.find(eventId)?.steps.map(({ text }) => text) ?? []

function begin(environmentId: string, ...eventIds: readonly string[]): void {
  const requestId = `in ${environmentId}`
  const at = new Date(0)
  batches.onInvocation({
    kind: 'begin',
    functionName: 'Relay',
    requestId,
    at,
    payloadBytes: 1,
    environmentId,
  })
  for (const eventId of eventIds) batches.lookedUp(environmentId, eventId)
}

function end(environmentId: string, errorType?: string): void {
  const requestId = `in ${environmentId}`
  batches.onInvocation({ kind: 'end', functionName: 'Relay', requestId, at: new Date(1), errorType })
}

it('shows a crash of the relay only for the unfinished events of that invocation', () => {
  begin('one', 'mine', 'written')
  begin('two', 'another')
  batches.written('one', 'written')
  end('one', 'Runtime.ExitError')
  end('two', 'Sandbox.Timedout')
  expect(texts('mine')).toEqual(['The relay was killed while handling it. Lambda will retry the batch'])
  expect(texts('written')).toEqual([])
  expect(texts('another')).toEqual(['The relay failed with Sandbox.Timedout. Lambda will retry the batch'])
})

it('shows why the relay could not send an event that is still pending', () => {
  journeys.of('published').row = { status: 'PUBLISHED' } as SelectedRow
  journeys.of('handed over').row = { status: 'PENDING', shard: 'R#us-east-1#01' } as SelectedRow
  journeys.of('waits').row = { status: 'PENDING', shard: 'P#us-east-1#01' } as SelectedRow
  journeys.of('deleted').isGone = true
  begin('one', 'waits', 'published', 'handed over', 'deleted')
  batches.refused('one', 'ServiceUnavailable')
  end('one')
  begin('one', 'denied')
  batches.refused('one', 'AccessDeniedException')
  end('one')
  begin('one', 'fine')
  end('one')
  expect(texts('waits')).toEqual(['The relay could not send it: EventBridge is not responding'])
  expect(texts('denied')).toEqual(['The relay could not send it: EventBridge returned AccessDeniedException'])
  expect(['published', 'handed over', 'deleted', 'fine'].flatMap(texts)).toEqual([])
})
