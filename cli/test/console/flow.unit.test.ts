import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { FlowNode } from '../../console/console-state.js'
import { buildFlow, type LinkedEvent } from '../../console/flow.js'
import { readLinks } from '../../console/watch/event-ids.js'

const event = (eventId: string, causationId?: string, correlationId = 'request'): LinkedEvent => ({
  eventId,
  causationId,
  correlationId,
})
/** Events whose IDs begin with the same capital are similar. All others count as failing. */
const flowOf = (events: readonly LinkedEvent[], place: number) =>
  buildFlow(
    events,
    events.at(place) ?? expect.unreachable(),
    ({ eventId }) => eventId,
    (id) => /^[A-Z]/.exec(id)?.[0],
  )
const draw = (nodes: readonly FlowNode<string>[]): string =>
  nodes
    .map(({ event: id, fold, children }) => {
      if (fold !== undefined) return `${fold.events.length}×${id}+${fold.caused}`
      return children.length === 0 ? id : `${id}(${draw(children)})`
    })
    .join(' ')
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

it('folds similar events with their effects, apart from the opened one, a failing one and the cause of one', () => {
  const many = Array.from({ length: 400 }, (_, n) => [event(`M${n}`, 'a'), event(`S${n}`, `M${n}`)]).flat()
  const { roots, omitted } = flowOf([event('a'), ...many, event('fails', 'a'), event('deep', 'S399')], 1)
  expect([draw(roots), omitted]).toEqual(['a(M0(S0) 398×M1+398 M399(S399(deep)) fails)', 0])
})

it('folds five events of one request, but not four, nor those of different causes', () => {
  const many = (length: number, name: string, cause?: string): LinkedEvent[] =>
    Array.from({ length }, (_, n) => event(`${name}${n}`, cause))
  const { roots } = flowOf([event('a'), ...many(5, 'M'), ...many(4, 'Ma', 'a')], 0)
  expect(draw(roots)).toBe('a(Ma0 Ma1 Ma2 Ma3) 5×M0+0')
})

it('counts each event once if a flow has folds and cycles, and is cut short', async () => {
  const count = (nodes: readonly FlowNode<string>[]): number =>
    nodes.reduce(
      (sum, { fold, children }) => sum + (fold ? fold.events.length + fold.caused : 1) + count(children),
      0,
    )
  const links = fc.array(fc.tuple(fc.constantFrom('M', 'x'), fc.nat(12)), {
    minLength: 1,
    maxLength: 300,
    size: 'max',
  })
  await fc.assert(
    fc.property(links, (all) => {
      const { roots, omitted } = flowOf(
        all.map(([kind, cause], n) => event(`${kind}${n}`, `M${cause}`)),
        0,
      )
      expect(count(roots) + omitted).toBe(all.length)
    }),
  )
})

it('shows or counts each event once, whatever cycles the causes form', async () => {
  await fc.assert(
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
