import { expect, it } from 'vitest'
import { compareSchemas } from '../../../contracts/compare/schemas.js'
import type { JsonSchema } from '../../../contracts/schema.js'

const TYPES = 30
const ref = (index: number) => ({ $ref: `#/$defs/T${index % TYPES}` })
const object = (properties: object) => ({ type: 'object', properties })

/** Creates a schema that throws if a comparison reads its types again for every path. */
function document(typeAt: (index: number) => JsonSchema): JsonSchema {
  let reads = 0
  const $defs = {}
  for (let index = 0; index < TYPES; index += 1) {
    const type = typeAt(index)
    Object.defineProperty($defs, `T${index}`, {
      enumerable: true,
      get() {
        if (++reads > 20_000) throw new Error('The comparison does not end')
        return type
      },
    })
  }
  return { ...object({ root: ref(0) }), $defs }
}

/** Types that all refer to each other. The last one has the given `note`. */
const model = (note?: JsonSchema) =>
  document((index) =>
    object({
      next: ref(index + 1),
      others: { type: 'array', items: ref(index + 2) },
      parent: { anyOf: [ref(index * 7 + 3), { type: 'null' }] },
      ...(index === TYPES - 1 && note !== undefined ? { note } : {}),
    }),
  )

it('types that refer to each other have no changes when compared with themselves', () => {
  expect(compareSchemas(model(), model())).toEqual([])
})

it.each([
  [undefined, { type: 'string' }, 'optional property added', true],
  [{ type: 'string' }, { type: 'number' }, 'type changed from string to number', false],
])(
  'a change to one of many types that refer to each other is reported once: %#',
  (before, now, what, compatible) => {
    expect(compareSchemas(model(before), model(now))).toEqual([
      { path: expect.stringMatching(/^root\..*\.note$/), what, compatible },
    ])
  },
)

it('a change in a type that many `$ref` paths reach is reported once', () => {
  const chain = (type: string) =>
    document((index) => (index === TYPES - 1 ? { type } : object({ a: ref(index + 1), b: ref(index + 1) })))
  expect(compareSchemas(chain('string'), chain('number'))).toMatchObject([{ compatible: false }])
})

it('unions that contain each other are flattened', () => {
  const unions = (last: number) =>
    document((index) => ({
      anyOf: [{ const: index === TYPES - 1 ? last : index }, ref(index + 1), ref(index + 2)],
    }))
  expect(compareSchemas(unions(-1), unions(-1))).toEqual([])
  expect(compareSchemas(unions(-1), unions(-2))).toContainEqual(
    expect.objectContaining({ compatible: false }),
  )
})

it('a change is reported for a type that was first visited inside the changed type', () => {
  const schema = (type: string): JsonSchema => ({
    // The first comparison of T0 is only a trial, and it is not finished when it reaches T1.
    ...object({
      a: { anyOf: [ref(0), object({}), { type: 'null' }] },
      b: { anyOf: [ref(1), { type: 'null' }] },
    }),
    $defs: { T0: object({ child: ref(1), value: { type } }), T1: object({ parent: ref(0) }) },
  })
  expect(compareSchemas(schema('string'), schema('number'))).toContainEqual({
    path: 'b.parent.value',
    what: 'type changed from string to number',
    compatible: false,
  })
})
