import { expect, it } from 'vitest'
import { ENVIRONMENT } from '../../../../lib/environment.js'
import type { Erasure } from '../../../commands/erase/erasure.js'
import { emptyFinding, type Finding, listNotReached, notReached } from '../../../commands/erase/finding.js'
import { findKeptEvents, keepAfterFailures } from '../../../commands/erase/kept-events.js'

const aggregate = { aggregateType: 'Order', aggregateId: '7' }
const other = { aggregateType: 'Order', aggregateId: '8' }
const EVENTS = { own: 'shop', unlisted: 'billing' }

const erasure = {
  aggregate,
  outbox: { environment: { [ENVIRONMENT.source]: 'shop' } },
  published: new Map(Object.entries(EVENTS).map(([eventId, source]) => [eventId, { eventId, source }])),
} as unknown as Erasure

const finding = (more: Partial<Finding> = {}): Finding => ({ ...emptyFinding(aggregate, 'a place'), ...more })
const planWith = (places: object = {}) => ({
  aggregate,
  erasure,
  places: { queues: [], listed: [], former: [], older: [], ...places },
})

function keptIds(
  plan: ReturnType<typeof planWith>,
  erased: readonly Finding[] = [],
  of = aggregate,
): string[] {
  const isKept = findKeptEvents([plan], keepAfterFailures([plan], erased))
  return Object.keys(EVENTS).filter((eventId) => isKept(of, eventId))
}

it('keeps nothing if every place was reached', () => {
  expect(keptIds(planWith({ queues: [finding()] }), [finding()])).toEqual([])
})

it.each(['queues', 'listed', 'former', 'older'])('keeps the events that a finding of `%s` needs', (place) => {
  expect(keptIds(planWith({ [place]: [finding({ kept: ['own'] })] }))).toEqual(['own'])
})

it("does not keep another aggregate's event that has the same ID", () => {
  expect(keptIds(planWith({ queues: [finding({ kept: ['own'] })] }), [], other)).toEqual([])
})

it("keeps only the unlisted source's events if their consumer's letters could not be erased, and says so", () => {
  const failed = finding({ gaps: [notReached('denied')] })
  expect(keptIds(planWith(), [failed])).toEqual(['unlisted'])
  expect(keepAfterFailures([planWith()], [failed]).map(listNotReached)).toEqual([
    ['denied', expect.stringContaining('the events of billing are kept')],
  ])
})
