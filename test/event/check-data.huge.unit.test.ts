import type { StandardSchemaV1 } from '@standard-schema/spec'
import * as v from 'valibot'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { defineEvent } from '../../lib/index.js'
import { recordOutbox } from '../../lib/testing/index.js'
import { thrownBy } from '../support/thrown-by.js'

const create = (data: unknown, schema: StandardSchemaV1 = z.any()) =>
  defineEvent('Imported', { version: 1, aggregateType: 'File', schema, denyFields: ['iban'] }).create({
    aggregateId: '1',
    data,
  })

/** An object that fails the test if anything reads it more than `allowed` times. */
function readAtMost(allowed: number, text = 'x'.repeat(1000)) {
  let reads = 0
  return {
    get text() {
      if (++reads > allowed) throw new Error(`Read more than ${allowed} times`)
      return text
    },
  }
}

function doubled(levels: number, core: unknown): unknown {
  return levels === 0 ? core : doubled(levels - 1, { left: core, right: core })
}

it.each([
  ['a long list', () => [...Array(5000).fill('x'.repeat(1000)), readAtMost(0)]],
  ['a long text', () => ({ first: 'x'.repeat(5_000_000), second: readAtMost(0) })],
  ['a long property name', () => ({ ['x'.repeat(5_000_000)]: 1, second: readAtMost(0) })],
  ['40 levels of shared references', () => doubled(40, readAtMost(5000))],
])('data that no transaction could hold is refused without reading all of it: %s', async (_, data) => {
  const event = create(data())
  const { outbox, events } = recordOutbox()
  const tooLarge = {
    code: 'EVENT_TOO_LARGE',
    message: expect.stringContaining('Store the payload elsewhere'),
    details: { path: 'data', eventId: event.eventId, eventType: 'Imported' },
  }
  await expect(outbox.transact((tx) => tx.publish(event))).rejects.toMatchObject(tooLarge)
  await expect(outbox.batch().add(event).items()).rejects.toMatchObject(tooLarge)
  expect(events).toEqual([])
})

it('`create` still accepts huge data, so that a program can store its text elsewhere', () => {
  const data = { text: 'x'.repeat(5_000_000) }
  expect(create(data).dataText === JSON.stringify(data)).toBe(true)
})

it('the text of huge data is checked for denied fields when a program reads it', () => {
  const event = create({ text: 'x'.repeat(5_000_000), iban: 'DE02' })
  expect(thrownBy(() => event.dataText)).toMatchObject({
    code: 'INVALID_EVENT',
    details: { path: 'data.iban' },
  })
})

it('huge data is fine if the schema removes it', () => {
  const data = { id: 1, attachment: 'x'.repeat(5_000_000) }
  expect(create(data, z.object({ id: z.int() })).dataText).toBe('{"id":1}')
})

it('huge data that does not fit its schema is refused without reading all of it, and is not quoted', () => {
  const data = [...Array.from({ length: 300_000 }, (_, index) => index), readAtMost(0)]
  const error = thrownBy(() => create(data, v.string('no list, and no 299999')))
  expect(error.message).toBe('Expected `data` of event `Imported` to fit its schema: see `details.issues`')
  expect(thrownBy(() => create(data, z.string())).message).toContain('expected string, received array')
})
