import fc from 'fast-check'
import { expect, it } from 'vitest'
import type { FlowNode } from '../../console/console-state.js'
import { buildFlow, type LinkedEvent } from '../../console/flow.js'
import { readLinks } from '../../console/watch/event-ids.js'

const event = (eventId: string, causationId?: string, correlationId = 'request'): LinkedEvent => ({
  eventId,
  causationId,
  correlationId,
})
const flowOf = (events: readonly LinkedEvent[], place: number) =>
  buildFlow(events, events.at(place) ?? expect.unreachable(), ({ eventId }) => eventId)
const draw = (nodes: readonly FlowNode<string>[]): string =>
  nodes.map(({ event: id, children }) => (children.length === 0 ? id : `${id}(${draw(children)})`)).join(' ')
const list = (nodes: readonly FlowNode<string>[]): string[] =>
  nodes.flatMap((node) => [node.event, ...list(node.children)])

it.each([0, 1, 2, 3, 4])(
  'builds the same tree from event %i of a flow, even if a handler changed the correlation ID',
  (place) => {
    const events = [
      event('a'),
      event('deadline'),
      event('b', 'a'),
      event('c', 'b', 'own'),
      event('d', 'a'),
      event('x', undefined, 'other'),
    ]
    const { roots, omitted } = flowOf(events, place)
    expect([draw(roots), omitted]).toEqual(['a(b(c) d) deadline', 0])
  },
)

it('marks a forgotten cause', () => {
  expect(flowOf([event('b', 'a'), event('c', 'b')], 1).roots).toMatchObject([
    { event: 'b', cause: { eventId: 'a', isForgotten: true } },
  ])
})

it('does not join events that have no IDs, but shows what they caused', () => {
  expect(draw(flowOf([{ eventId: 'a' }, { eventId: 'b' }, event('c', 'a')], 0).roots)).toBe('a(c)')
})

it('cuts a loop of 10,000 events around the opened one', () => {
  const loop = Array.from({ length: 10_000 }, (_, n) => event(`${n}`, `${n - 1}`))
  const { roots, omitted } = flowOf(loop, 5_000)
  expect(list(roots)).toEqual(loop.slice(4_990, 5_006).map(({ eventId }) => eventId))
  expect([roots[0]?.cause, omitted]).toEqual([{ eventId: '4989', isForgotten: false }, 9_984])
})

it('keeps the opened event and its effect among 10,000 siblings', () => {
  const siblings = Array.from({ length: 10_000 }, (_, n) => event(`${n}`, 'a'))
  const { roots } = flowOf([event('a'), ...siblings, event('z', '9999')], -2)
  expect(draw(roots)).toMatch(/^a\(0 1 .* 96 9999\(z\)\)$/)
  expect(roots[0]?.omitted).toBe(9_902)
})

it("begins a flow that is cut short with the opened event's tree", () => {
  const events = Array.from({ length: 200 }, (_, n) => event(`${n}`))
  expect(draw(flowOf(events, -1).roots)).toMatch(/^199 0 1 /)
})

it('shows or counts each event once, whatever cycles the causes form', () => {
  fc.assert(
    fc.property(fc.array(fc.nat(40), { minLength: 1, maxLength: 40, size: 'max' }), (causes) => {
      const { roots, omitted } = flowOf(
        causes.map((cause, n) => event(`${n}`, `${cause}`)),
        0,
      )
      const shown = list(roots)
      expect(shown).toContain('0')
      expect([new Set(shown).size, omitted]).toEqual([shown.length, causes.length - shown.length])
    }),
  )
})

it("reads the IDs of a standard and a flat event, but not those in a bare event's data", () => {
  const links = { correlationId: 'request', causationId: 'a' }
  const standard = { metadata: { eventId: 'b', ...links } }
  expect(readLinks('b', JSON.stringify(standard))).toEqual(links)
  expect(readLinks('b', JSON.stringify({ _outbox: standard, metadata: 'data' }))).toEqual(links)
  expect(readLinks('bare', JSON.stringify(standard))).toEqual({})
})
