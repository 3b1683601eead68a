import { describe, expect, it } from 'vitest'
import {
  findNearMisses,
  summarizeNearMisses,
  toListeningRule,
} from '../../../../commands/shared/aws/near-miss.js'

const metadata = { eventId: '1', eventIndex: 0, eventCount: 1, aggregateType: 'Order' }
const data = { floor: 31, code: '77', isGift: true, city: 'Oslo' }
const EVENT = { source: 'shop.orders', type: 'OrderPlaced', detail: { metadata, data } }
const OURS = { source: ['shop.orders'], 'detail-type': ['OrderPlaced'] }

function find(
  pattern: object,
  { others = [] as object[], names = [] as string[], event = EVENT as object } = {},
) {
  const onBus = [toListeningRule('Lifts', pattern), ...others.map((other) => toListeningRule('Other', other))]
  const published = { names: new Set(names), sourcesOnDefaultBus: new Set<string>() }
  return findNearMisses({ onBus, onDefaultBus: [], targets: new Map() }, event, published).filter(
    ({ text }) => text.startsWith('Lifts'),
  )
}

const hint = (reason: string, isMistake: boolean) => [
  { text: `Lifts does not get OrderPlaced: ${reason}.`, isMistake },
]

describe('a mistake', () => {
  it.each(['shop.order', 'Shop.Orders', 'shop-orders', 'shops.orders'])('is the source %s', (source) => {
    expect(find({ ...OURS, source: ['bank', source] })).toMatchObject(
      hint(`it asks for source "${source}", but the event has "shop.orders"`, true),
    )
  })

  it.each(['orderPlaced', 'Order Placed', 'ORDER_PLACED', 'OrdersPlaced'])('is the type %s', (type) => {
    expect(find({ ...OURS, 'detail-type': [type] })).toMatchObject(
      hint(`it asks for detail-type "${type}", but the event has "OrderPlaced"`, true),
    )
  })

  it.each([
    [{ detail: { floor: [31] } }, 'detail.floor, but the event has that field at detail.data.floor'],
    [
      { detail: { eventId: ['1'] } },
      'detail.eventId, but the event has that field at detail.metadata.eventId',
    ],
    [{ data: { floor: [31] } }, 'data.floor, but no event has the field data'],
    [
      { 'detail.data.floor': ['31'] },
      'detail.data.floor as a string, but the event has that value as a number',
    ],
    [{ 'detail.data.code': [77] }, 'detail.data.code as a number, but the event has that value as a string'],
    [
      { 'detail.data.isGift': ['true'] },
      'detail.data.isGift as a string, but the event has that value as a boolean',
    ],
  ])('is %j, and its hint has no value', (part, reason) => {
    expect(find({ ...OURS, ...part })).toMatchObject(hint(`it asks for ${reason}`, true))
  })

  it('is a level that a flat event does not have', () => {
    const event = { ...EVENT, detail: { _outbox: { metadata }, ...data } }
    expect(find({ ...OURS, 'detail.data.floor': [31] }, { event })).toMatchObject(
      hint('it asks for detail.data.floor, but the event has that field at detail.floor', true),
    )
  })
})

describe('what a healthy app has too', () => {
  it.each([
    [
      { 'detail.data.city': ['Rome'] },
      "it filters on detail.data.city, and the event's value does not match",
    ],
    [
      { 'detail.data.coupon': ['A'] },
      'it filters on detail.data.coupon, and the event does not have that field',
    ],
    [{ source: ['shop.returns'] }, 'it asks for source "shop.returns", but the event has "shop.orders"'],
  ])('is explained, but is not a mistake: %j', (part, reason) => {
    expect(find({ ...OURS, ...part })).toMatchObject(hint(reason, false))
  })

  it.each([
    ['a source that is published', { source: ['shop.order'] }, { names: ['shop.order'] }],
    ['a plural beside a type that has a rule', { 'detail-type': ['OrdersPlaced'] }, { others: [OURS] }],
    [
      'a field that another rule asks for at its level',
      { 'detail.floor': [31] },
      { others: [{ ...OURS, 'detail.data.floor': [2] }] },
    ],
    [
      'a plain event with the same names',
      { 'detail.data.floor': [31] },
      { event: { ...EVENT, detail: data } },
    ],
    ['a filter for two shapes', { $or: [{ 'detail.floor': [2] }, { 'detail.data.floor': [2] }] }, {}],
  ])('includes %s', (_, part, options) => {
    expect(find({ ...OURS, ...part }, options)).toMatchObject([{ isMistake: false }])
  })

  it.each([
    OURS,
    { ...OURS, 'replay-name': [{ exists: false }], other: [{ exists: false }] },
    { ...OURS, 'detail-type': ['OrderPaid'] },
    { source: ['bank'], 'detail-type': ['orderPlaced'] },
    { source: ['bank'], 'detail-type': [{ 'anything-but': 'Outbox Heartbeat' }] },
    { ...OURS, source: ['bank'], 'detail.floor': [31] },
    { 'detail.floor': [31] },
    { $or: [{ source: ['shop.order'] }, OURS] },
  ])('needs no hint at all: %j', (pattern) => {
    expect(find(pattern)).toEqual([])
  })
})

it('lists mistakes first, each reason once, and counts the rest', () => {
  const filters = Array.from({ length: 30 }, (_, place) => ({
    text: 'filter',
    key: `${place}`,
    isMistake: false,
  }))
  const mistake = { text: 'mistake', key: 'mistake', isMistake: true }
  expect(summarizeNearMisses([...filters, mistake, mistake]).map(({ text }) => text)).toEqual([
    'mistake',
    ...Array(9).fill('filter'),
    'Left out 21 more hints about rules that nearly match.',
  ])
})

it.each([
  ['OrdersPlaced', 'OrderPlaced', 'Order', false],
  ['entries.added', 'entry.added', 'Order', false],
  ['BOX_PACKED', 'BOXES_PACKED', 'Order', false],
  ['OrdersPlaced', 'OrderPlaced', 'Parcel', true],
  ['orderPlaced', 'OrderPlaced', 'Order', true],
  ['ordersPlaced', 'OrderPlaced', 'Order', true],
  ['Orders.Placed', 'OrderPlaced', 'Order', true],
])(
  'asking for %s instead of %s, beside an ordered consumer of %s, is a mistake: %s',
  (asked, type, aggregateType, isMistake) => {
    const onBus = [
      toListeningRule('Report', { ...OURS, 'detail-type': [asked] }, true),
      toListeningRule(
        'View',
        { source: OURS.source, 'detail.metadata.aggregateType': [aggregateType] },
        true,
      ),
    ]
    const published = { names: new Set<string>(), sourcesOnDefaultBus: new Set<string>() }
    const misses = findNearMisses(
      { onBus, onDefaultBus: [], targets: new Map() },
      { ...EVENT, type },
      published,
    )
    expect(misses).toMatchObject([{ isMistake }])
  },
)
