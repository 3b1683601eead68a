import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { defineEvent } from '../../lib/event/define-event.js'
import { recordOutbox } from '../../lib/testing/index.js'
import { anythingGoes, payment } from '../support/events.js'
import { thrownBy } from '../support/thrown-by.js'

describe('defineEvent', () => {
  const valid = { version: 1, aggregateType: 'Order', schema: z.any() }

  it.each<[string, unknown, string]>([
    [
      'a name of 129 characters',
      'x'.repeat(129),
      `be a string of 1 to 128 characters, got \`${'x'.repeat(60)}…\` (string)`,
    ],
    ['an empty name', '', 'be a string of 1 to 128 characters, got `` (string)'],
    ['no name', undefined, 'be a string of 1 to 128 characters, got `undefined`'],
  ])('refuses %s, because EventBridge would silently drop the event', (_, type, rule) => {
    const error = thrownBy(() => defineEvent(type as string, valid))
    expect(error.code).toBe('INVALID_EVENT')
    expect(error.details.path).toBe('type')
    expect(error.message).toBe(`Expected \`type\` to ${rule}`)
  })

  it('accepts a name of 128 characters', () => {
    expect(defineEvent('x'.repeat(128), valid).type).toHaveLength(128)
  })

  it.each<[string, unknown, string, string]>([
    ['a version of 0', { ...valid, version: 0 }, 'version', 'be a whole number from 1, got `0` (number)'],
    [
      'a fraction as the version',
      { ...valid, version: 1.5 },
      'version',
      'be a whole number from 1, got `1.5` (number)',
    ],
    [
      'a version as text',
      { ...valid, version: '1' },
      'version',
      'be a whole number from 1, got `1` (string)',
    ],
    [
      'an aggregate type with #',
      { ...valid, aggregateType: 'a#b' },
      'aggregateType',
      'be a non-empty string without `#`, got `a#b` (string)',
    ],
    [
      'an empty aggregate type',
      { ...valid, aggregateType: '' },
      'aggregateType',
      'be a non-empty string without `#`, got `` (string)',
    ],
    [
      'no schema',
      { ...valid, schema: undefined },
      'schema',
      'be a Standard Schema (zod, valibot, arktype, …), got `undefined`',
    ],
    [
      'a shape instead of a schema',
      { ...valid, schema: { orderId: z.string() } },
      'schema',
      'be a Standard Schema (zod, valibot, arktype, …), got a value of type object',
    ],
    [
      'denied fields as text',
      { ...valid, denyFields: 'password' },
      'denyFields',
      'be a list of property names, got `password` (string)',
    ],
    [
      'an empty denied field',
      { ...valid, denyFields: ['a', ''] },
      'denyFields',
      'be a list of property names, got a value of type array',
    ],
    [
      'an `upcast` that is not a function',
      { ...valid, upcast: {} },
      'upcast',
      'be a function, got a value of type object',
    ],
    [
      'an unknown option',
      { ...valid, denyField: ['password'] },
      'denyField',
      'be one of the options version, aggregateType, schema, upcast, denyFields, transforms, shape, aggregateIdPath, source, got `denyField` (string)',
    ],
    [
      'no options',
      undefined,
      'options',
      'be an object with `version`, `aggregateType` and `schema`, got `undefined`',
    ],
  ])('refuses %s', (_, options, path, rule) => {
    const error = thrownBy(() => defineEvent('OrderPlaced', options as typeof valid))
    expect(error.code).toBe('INVALID_EVENT')
    expect(error.details).toEqual({ path, eventType: 'OrderPlaced' })
    expect(error.message).toBe(`Expected \`${path}\` of event \`OrderPlaced\` to ${rule}`)
  })
})

describe('`create`', () => {
  function create(input: Record<string, unknown>): ReturnType<typeof anythingGoes.create> {
    return anythingGoes.create({ aggregateId: '1', data: {}, ...input } as never)
  }

  const notEmpty = 'be a non-empty string'

  it.each<[string, Record<string, unknown>, string, string]>([
    [
      'an unknown member',
      { agregateVersion: 3 },
      'agregateVersion',
      'be one of the members aggregateId, aggregateVersion, availableAt, causationId, cause, context, correlationId, data, traceparent, got an unknown member',
    ],
    ['no aggregate id', { aggregateId: undefined }, 'aggregateId', `${notEmpty}, got \`undefined\``],
    ['an empty aggregate id', { aggregateId: '' }, 'aggregateId', `${notEmpty}, got \`\` (string)`],
    ['a number as aggregate id', { aggregateId: 7 }, 'aggregateId', `${notEmpty}, got \`7\` (number)`],
    [
      'a negative aggregate version',
      { aggregateVersion: -1 },
      'aggregateVersion',
      'be a whole number from 0, got `-1` (number)',
    ],
    [
      'an aggregate version beyond safe integers',
      { aggregateVersion: 2 ** 53 },
      'aggregateVersion',
      'be a whole number from 0, got `9007199254740992` (number)',
    ],
    [
      'an aggregate version as text',
      { aggregateVersion: '1' },
      'aggregateVersion',
      'be a whole number from 0, got `1` (string)',
    ],
    [
      'a delay together with a version',
      { availableAt: new Date(), aggregateVersion: 1 },
      'availableAt',
      'be left out when `aggregateVersion` is set, because a delayed event would look like a gap, got a value of type Date',
    ],
    ['an empty correlation id', { correlationId: '' }, 'correlationId', `${notEmpty}, got \`\` (string)`],
    ['a causation id that is a number', { causationId: 1 }, 'causationId', `${notEmpty}, got \`1\` (number)`],
    [
      'a context that is a list',
      { context: ['a'] },
      'context',
      'be an object whose values are strings, got a value of type array',
    ],
    [
      'a context that is a Map, whose entries JSON would drop',
      { context: new Map([['tenant', 'a']]) },
      'context',
      'be an object whose values are strings, got a value of type object',
    ],
    [
      'a context value that is not a string',
      { context: { tenant: 'a', depth: 1 } },
      'context.depth',
      'be a string, got a value of type number',
    ],
  ])('refuses %s', (_, input, path, rule) => {
    const error = thrownBy(() => create(input))
    expect(error.code).toBe('INVALID_EVENT')
    expect(error.details).toEqual({ path, eventType: 'AnythingGoes' })
    expect(error.message).toBe(`Expected \`${path}\` of event \`AnythingGoes\` to ${rule}`)
  })

  it('refuses an input that is not an object, without showing it', () => {
    const error = thrownBy(() => anythingGoes.create('4111' as never))
    expect(error.message).toBe(
      'Expected `input` of event `AnythingGoes` to be an object with `aggregateId` and `data`, got a string',
    )
  })
})

describe('half an emoji', () => {
  const half = 'a😀'.slice(0, 2)
  const options = { version: 1, aggregateType: 'Order', schema: z.any() }

  it.each<[string, string, (text: string) => unknown]>([
    ['aggregateId', 'INVALID_EVENT', (text) => payment(text)],
    ['type', 'INVALID_EVENT', (text) => defineEvent(text, options)],
    ['aggregateType', 'INVALID_EVENT', (aggregateType) => defineEvent('A', { ...options, aggregateType })],
    ['source', 'INVALID_CONFIGURATION', (source) => recordOutbox({ source })],
  ])('is rejected in %s, and a whole one is not', (path, code, use) => {
    expect(thrownBy(() => use(half))).toMatchObject({ code, details: { path } })
    expect(() => use('a😀')).not.toThrow()
  })
})
