import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import { type } from 'arktype'
import { describe, expect, it, onTestFinished } from 'vitest'
import * as z from 'zod'
import type { EventDefinition } from '../../../lib/event/event-types.js'
import { planContracts, writeContracts } from '../../contracts/contracts-folder.js'
import { contractsOf } from '../../contracts/definitions.js'
import { definition } from './set-up.js'

/** The paths that get a warning, after a change that must count as compatible. */
async function warnedPaths(before: EventDefinition, ...after: EventDefinition[]): Promise<string[]> {
  const folder = await mkdtemp(join(tmpdir(), 'contracts-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  await writeContracts(await planContracts(contractsOf([before]), folder))
  const { events } = await planContracts(contractsOf(after), folder)
  expect(events.filter(({ compatible }) => !compatible)).toEqual([])
  return events.flatMap(({ warnings }) => warnings.map(({ path }) => path))
}

const paid = (schema: StandardSchemaV1, version = 1) => definition('Paid', schema, version)
const of = (x: z.ZodType) => z.object({ x })
const none = z.object({})
const converting = z.object({
  at: z.date().transform(String).pipe(z.string()),
  count: z.string().transform(Number).pipe(z.number()),
})

describe('a compatible change', () => {
  it.each<[string, StandardSchemaV1, StandardSchemaV1, object]>([
    ['a required field', none, of(z.string()), {}],
    ['a field that becomes required', of(z.string().optional()), of(z.string()), {}],
    ['fewer values', of(z.enum(['a', 'b', 'c'])), of(z.enum(['a'])), { x: 'b' }],
    ['a tighter bound', of(z.number()), of(z.number().min(1)), { x: 0 }],
    ['no more null', of(z.string().nullable()), of(z.string()), { x: null }],
    ['a closed object that loses a field', of(z.string().optional()).strict(), none.strict(), { x: 'a' }],
    ['a required field in arktype', type({ 'y?': 'string' }), type({ 'y?': 'string', x: 'string' }), {}],
  ])('gets a warning if it rejects an earlier event: %s', async (_, before, after, data) => {
    paid(before).create({ aggregateId: '1', data })
    expect(() => paid(after).create({ aggregateId: '1', data })).toThrow()
    expect(await warnedPaths(paid(before), paid(after))).toEqual(['data.x'])
  })

  it.each<[string, StandardSchemaV1, StandardSchemaV1]>([
    ['an optional field', none, of(z.string().optional())],
    ['a default', none, of(z.string().default('EUR'))],
    ['a default for an optional field', of(z.string().optional()), of(z.string().default('EUR'))],
    ['an open object that loses a field', of(z.string().optional()), none],
    ['a default beside transforms', converting, converting.extend({ x: z.string().default('EUR') })],
    ['a default in arktype', type({ y: 'string' }), type({ y: 'string', x: 'string = "EUR"' })],
  ])('gets no warning for %s', async (_, before, after) => {
    expect(await warnedPaths(paid(before), paid(after))).toEqual([])
  })

  it('gets a warning in a flat event, and beside transforms', async () => {
    const flat = (schema: StandardSchemaV1) => ({ ...paid(schema), shape: 'flat' as const })
    expect(await warnedPaths(flat(converting), flat(converting.extend({ x: z.string() })))).toEqual(['x'])
  })
})

it('a new version gets a warning if no definition reads the published one', async () => {
  const [first, second] = [paid(none), paid(of(z.string()), 2)]
  expect(await warnedPaths(first, second)).toEqual([''])
  expect(await warnedPaths(first, { ...second, upcast: () => ({ x: '' }) })).toEqual([])
  expect(await warnedPaths(first, first, second)).toEqual([])
  expect(await warnedPaths(definition('Other', none), second)).toEqual([])
})
