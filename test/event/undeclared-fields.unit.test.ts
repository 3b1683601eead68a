import type { StandardSchemaV1 } from '@standard-schema/spec'
import { scope, type } from 'arktype'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { defineEvent } from '../../lib/index.js'
import { thrownBy } from '../support/thrown-by.js'

const published = (schema: StandardSchemaV1, data: unknown) =>
  defineEvent('Registered', { version: 1, aggregateType: 'User', schema }).create({ aggregateId: '1', data })
    .data

const person = type({ name: 'string' })
const ada = { name: 'Ada' }
const stored = { ...ada, passwordHash: 'secret' }
const folder = scope({ folder: { name: 'string', 'inside?': 'folder[]' } }).export().folder

it.each<[string, StandardSchemaV1, unknown]>([
  ['data.passwordHash', person, stored],
  ['data.team[1].passwordHash', type({ team: person.array() }), { team: [ada, stored] }],
  ['data.passwordHash', type({ name: 'string.trim' }), stored],
  ['data', person.or({ firm: 'string' }), stored],
  ['data.inside[0].passwordHash', folder, { ...ada, inside: [stored] }],
  [
    'data.user.passwordHash',
    type({ user: person }).pipe(({ user }) => ({ customer: user })),
    { user: stored },
  ],
  ['data[1].passwordHash', person.array().pipe((all) => all.slice(1)), [ada, stored]],
  ['data.passwordHash', type('string.json.parse').to(person), JSON.stringify(stored)],
  ['data', person.or({ firm: 'string', passwordHash: 'string' }), stored],
  ['data.*', person, { ...ada, 'secret@example.org': 1 }],
])('an ArkType schema that keeps the undeclared `%s` is refused (%#)', (path, schema, data) => {
  expect(thrownBy(() => published(schema, data))).toMatchObject({
    code: 'INVALID_EVENT',
    details: { path },
    message: expect.stringMatching(/^(?!.*secret).*onDeepUndeclaredKey/),
  })
})

it("the error for a field of a union's dropped branch advises an optional field, which is then published", () => {
  const firm = { name: 'Acme', vatId: 'DE1' }
  expect(thrownBy(() => published(person.or(person.and({ vatId: 'string' })), firm)).message).toMatch(
    /`data\.vatId`.*branch of a union.*optional field.*Otherwise/,
  )
  expect(published(person.and({ 'vatId?': 'string' }), firm)).toEqual(firm)
})

it.each<[string, StandardSchemaV1, unknown]>([
  ['only declared fields', person, ada],
  ['a record', type('Record<string, string>'), stored],
  ['an index signature', type({ name: 'string', '[string]': 'unknown' }), stored],
  ['an open object', type({ user: 'object' }), { user: stored }],
  ['an intersection', person.and({ passwordHash: 'string' }), stored],
  ['the fields of two branches of a union', person.or({ firm: 'string' }), { ...ada, firm: 'Acme' }],
  ['a recursive schema', folder, { ...ada, inside: [ada] }],
  ['`z.looseObject`', z.looseObject({ name: z.string() }), stored],
])('data is published whole with %s', (_, schema, data) => {
  expect(published(schema, data)).toEqual(data)
})

it.each<[string, StandardSchemaV1, unknown]>([
  ['the schema deletes it', person.onDeepUndeclaredKey('delete'), stored],
  [
    'a union deletes it',
    type({ name: 'string', 'firm?': 'never' }).or({ firm: 'string' }).onDeepUndeclaredKey('delete'),
    stored,
  ],
  ['a transform leaves it out', person.pipe(({ name }) => ({ name })), stored],
  ['it is undefined in a union', person.or({ firm: 'string' }), { ...ada, passwordHash: undefined }],
  ['it is undefined', person, { ...ada, passwordHash: undefined }],
])('an undeclared field is no error if %s', (_, schema, data) => {
  expect(published(schema, data)).toEqual(ada)
})

it('a deleted field is no error although another has its name and its value, or a default is random', () => {
  const schema = type({ tenant: 'string', user: person, id: ['string', '=', () => crypto.randomUUID()] })
  expect(
    published(schema.onDeepUndeclaredKey('delete'), { tenant: 't', user: { ...ada, tenant: 't' } }),
  ).toEqual({
    tenant: 't',
    user: ada,
    id: expect.any(String),
  })
})
