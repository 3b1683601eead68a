import { expect, it } from 'vitest'
import {
  parseDeployedRoute,
  RULE,
  restoreValues,
} from '../../../../commands/shared/deployment/deployed-route.js'

const record = (detail: object): unknown =>
  parseDeployedRoute(RULE, JSON.stringify({ EventPattern: { 'detail-type': ['A'], detail } }))?.pattern

it.each([
  [{ express: ['true'] }, { express: [true] }],
  [{ city: ['Bern', 'Z?rich'] }, { city: ['Bern', 'Zürich'] }],
  [{ city: ['??', '??'] }, { city: ['東京', '大阪'] }],
  [{ city: [{ prefix: 'Z?' }] }, { city: [{ prefix: 'Zü' }] }],
  [{ 'gr??e': ['5'] }, { größe: [5] }],
])('restores %j, also after the consumer has gained a type', (recorded, detail) => {
  expect(restoreValues(record(recorded), { 'detail-type': ['A', 'B'], detail })).toEqual({
    'detail-type': ['A'],
    detail,
  })
})

it.each([
  [{ city: ['Z?rich'] }, { city: ['Zurich'] }],
  [{ city: ['Zürich'] }, { city: ['Zärich'] }],
  [{ city: ['??'] }, { city: ['東京', '大阪'] }],
  [{ city: ['{{resolve:ssm:city}}'] }, { city: ['Bern'] }],
  [{ express: ['true'] }, { gift: [true] }],
])('does not take %j for %j', (recorded, detail) => {
  expect(restoreValues(record(recorded), { detail })).toEqual(record(recorded))
})
