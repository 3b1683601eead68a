import { expect, it } from 'vitest'
import { matchPatterns } from '../../../../commands/shared/events/pattern-match.js'

const data = { cents: 5, tags: ['gift'], 'to.city': 'Oslo' }
const event = { source: 'shop', type: 'OrderPaid', detail: { metadata: { eventId: 'e' }, data } }
const ofData = (filter: object) => ({ detail: { data: filter } })

it.each([
  ['its source and type', { source: ['shop'], 'detail-type': ['A', 'OrderPaid'] }, 'yes'],
  ['another type', { source: ['shop'], 'detail-type': ['A'] }, 'no'],
  ['anything-but another type', { 'detail-type': [{ 'anything-but': 'A' }] }, 'yes'],
  ['anything-but its type', { 'detail-type': [{ 'anything-but': ['OrderPaid'] }] }, 'no'],
  ['a condition on replays', { source: ['shop'], 'replay-name': [{ exists: false }] }, 'yes'],
  ['a field that exists', { detail: { metadata: { eventId: [{ exists: true }] } } }, 'yes'],
  ['a context that it lacks', { detail: { metadata: { context: { tenant: ['acme'] } } } }, 'no'],
  ['a field that must not exist', ofData({ constructor: [{ exists: false }] }), 'yes'],
  ['a number written as text', ofData({ cents: ['5'] }), 'no'],
  ['a range with its number', ofData({ cents: [{ numeric: ['>=', 5, '<', 9] }] }), 'yes'],
  ['a range without its number', ofData({ cents: [{ numeric: ['>', 0, '<', 5] }] }), 'no'],
  ['a limit that EventBridge may round', ofData({ cents: [{ numeric: ['>', 5.0000001] }] }), 'maybe'],
  ['another operator', ofData({ cents: [{ wildcard: '*' }] }), 'maybe'],
  ['an operator and another type', { 'detail-type': ['A'], ...ofData({ cents: [{ prefix: 'x' }] }) }, 'no'],
  ['a field that is a list in the event', ofData({ tags: ['gift'] }), 'maybe'],
  ['a field whose name has a dot in the event', ofData({ to: { city: ['Oslo'] } }), 'maybe'],
  ['a dotted field name', { detail: { 'data.cents': [5] } }, 'maybe'],
  ['alternatives', ofData({ $or: [{ cents: [5] }, { cents: [6] }] }), 'maybe'],
  ['unreadable JSON', undefined, 'maybe'],
])('matches an event against a pattern with %s', (_, pattern, expected) => {
  expect(matchPatterns([pattern], event)).toBe(expected)
})

it('excludes an event only if the rule and the subscriber both do', () => {
  expect(matchPatterns([{ 'detail-type': ['A'] }, { 'detail-type': ['OrderPaid'] }], event)).toBe('yes')
})

it('does not exclude an event whose detail is unknown', () => {
  expect(matchPatterns([ofData({ cents: [6] })], { type: 'OrderPaid' })).toBe('maybe')
})
