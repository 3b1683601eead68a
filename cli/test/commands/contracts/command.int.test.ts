import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, it, onTestFinished } from 'vitest'
import { type ContractsSetup, setUpContracts } from '../../../../test/support/cli/contracts-project.js'
import { runCli } from '../../../../test/support/cli/run-cli.js'

const execute = promisify(execFile)

async function setUp(): Promise<ContractsSetup> {
  const setup = await setUpContracts()
  onTestFinished(setup.remove)
  return setup
}

/** Type-checks a file, and returns the errors. */
function compilerErrors(file: string): Promise<string> {
  const flags =
    '--ignoreConfig --noEmit --strict --noUncheckedIndexedAccess --module nodenext --target es2022'
  return execute('node_modules/.bin/tsc', [...flags.split(' '), '--types', '', file]).then(
    () => '',
    (error: Error & { readonly stdout?: string }) => error.stdout || error.message,
  )
}

const PAID = 'z.object({ total: z.object({ cents: z.int() }) })'

describe('outbox contracts', () => {
  it('refuses to create an output folder whose name almost matches an existing one', async () => {
    const { event, contracts, folder } = await setUp()
    await contracts(await event('OrderPaid', 1, PAID))
    const lookAlike = join(folder, 'contracts ')
    const args = ['contracts', await event('OrderPaid', 1, 'z.object({})'), '--out', lookAlike]
    expect(await runCli(args)).toMatchObject({
      code: 1,
      error: expect.stringContaining('Did you mean --out'),
    })
    expect(existsSync(lookAlike)).toBe(false)
    await mkdir(lookAlike)
    expect(await runCli(args)).toMatchObject({ code: 0 })
  })

  it('writes a schema and types per version plus an index, and rewrites nothing that is unchanged', async () => {
    const { event, contracts, files } = await setUp()
    const module = await event('OrderPaid', 1, PAID)
    expect(await contracts(module)).toMatchObject({ code: 0, error: '' })
    const written = await files()
    expect(Object.keys(written).sort()).toEqual(['OrderPaid.v1.schema.json', 'OrderPaid.v1.ts', 'index.ts'])
    expect(JSON.parse(written['OrderPaid.v1.schema.json'] ?? '')).toMatchObject({
      $schema: 'https://json-schema.org/draft/2020-12/schema',
      $id: 'OrderPaid.v1.schema.json',
      title: 'OrderPaid',
      properties: {
        metadata: { properties: { eventType: { const: 'OrderPaid' } } },
        data: { properties: { total: { required: ['cents'] } } },
      },
    })
    const again = await contracts(module)
    expect(again).toMatchObject({
      code: 0,
      out: expect.stringMatching(/^1 contracts in .*: 3 of 3 files were up to date\.\n$/),
    })
    expect(await files()).toEqual(written)
    expect(await contracts(module, '--check')).toMatchObject({ code: 0, error: '' })
    // Reordering properties is not a change.
    const reordered = (properties: string): Promise<string> =>
      event('OrderPaid', 2, `z.object({ ${properties} })`)
    await contracts(await reordered('a: z.int(), b: z.int()'))
    expect(await contracts(await reordered('b: z.int(), a: z.int()'), '--check')).toMatchObject({ code: 0 })
  })

  it('checks a grouped event, and fails for a contract without a definition until its files are deleted', async () => {
    const { folder, event, contracts } = await setUp()
    await contracts(await event('OrderPaid', 1, PAID))
    const barrel = async (text: string): Promise<string> => {
      const path = join(folder, `barrel-${randomUUID()}.ts`)
      await writeFile(path, text)
      return path
    }
    const broken = JSON.stringify(await event('OrderPaid', 1, 'z.object({})'))
    for (const text of [
      `export * as billing from ${broken}`,
      `import * as all from ${broken}; export const a = [{ all }]`,
      `import * as all from ${broken}; export class Events { static paid = Object.values(all)[0] }`,
    ])
      expect(await contracts(await barrel(text), '--check')).toMatchObject({
        code: 1,
        error: expect.stringContaining('Incompatible with the published contracts: OrderPaid v1'),
      })

    const renamed = await event('PaymentReceived', 1, PAID)
    const failure = {
      code: 1,
      error: expect.stringMatching(/exports no event for .*OrderPaid\.v1\.schema\.json/),
    }
    expect(await contracts(renamed)).toMatchObject(failure)
    expect(await contracts(renamed, '--force')).toMatchObject({ code: 0 })
    expect(await contracts(renamed, '--check')).toMatchObject(failure)
    for (const name of ['OrderPaid.v1.schema.json', 'OrderPaid.v1.ts'])
      await rm(join(folder, 'contracts', name))
    await contracts(renamed)
    expect(await contracts(renamed, '--check')).toMatchObject({ code: 0 })
  })

  it('fails if the module has gone back to an earlier version', async () => {
    const { event, contracts } = await setUp()
    await contracts(await event('OrderPaid', 1, PAID))
    await contracts(await event('OrderPaid', 2, 'z.object({})'))
    expect(await contracts(await event('OrderPaid', 1, PAID), '--check')).toMatchObject({
      code: 1,
      error: expect.stringMatching(/exports no event for \S*OrderPaid\.v2\.schema\.json/),
    })
  })

  it('passes a fresh contract with a computed default, and keeps a field that is called `default`', async () => {
    const { event, contracts, files } = await setUp()
    const schema = 'z.object({ default: z.string().default(() => crypto.randomUUID()) })'
    await contracts(await event('OrderPaid', 1, schema))
    expect(await contracts(await event('OrderPaid', 1, schema), '--check')).toMatchObject({ code: 0 })
    const { data } = JSON.parse((await files())['OrderPaid.v1.schema.json'] ?? '').properties
    expect(data.properties).toEqual({ default: { type: 'string' } })
  })

  it.each([
    ['z.email()', 'z.email()', 0],
    ['z.string().email().max(80).optional()', 'z.string().email().max(80).optional()', 0],
    ['z.base64()', 'z.base64()', 0],
    ['z.hostname()', 'z.hostname()', 0],
    ["z.hash('sha256')", "z.hash('sha256')", 0],
    ["z.uuid().startsWith('0')", "z.uuid().startsWith('0')", 0],
    ['z.iso.datetime()', 'z.iso.datetime()', 0],
    ['z.iso.datetime()', 'z.iso.datetime({ offset: true })', 1],
    ['z.email()', 'z.email({ pattern: /@/ })', 1],
    ['z.email({ pattern: /@/ })', 'z.email({ pattern: /@/ })', 1],
    ['z.email().regex(/a/)', 'z.email().regex(/a/)', 1],
  ])('if %s was published with other patterns, the check of %s exits with %i', async (before, now, code) => {
    const { folder, event, contracts } = await setUp()
    await contracts(await event('OrderPaid', 1, `z.object({ text: ${before} })`))
    const path = join(folder, 'contracts/OrderPaid.v1.schema.json')
    const published = await readFile(path, 'utf8')
    expect(published).toContain('"pattern"')
    await writeFile(path, published.replaceAll('"pattern": "', '"pattern": "(?:)'))
    expect(
      await contracts(await event('OrderPaid', 1, `z.object({ text: ${now} })`), '--check'),
    ).toMatchObject({
      code,
      error: code === 0 ? '' : expect.stringContaining('Incompatible'),
    })
  })

  it('reports missing and edited files with --check, and writes nothing', async () => {
    const { folder, event, contracts, files } = await setUp()
    const module = await event('OrderPaid', 1, PAID)
    const missing = await contracts(module, '--check')
    expect(missing).toMatchObject({
      code: 1,
      error: expect.stringContaining('Out of date. Run `outbox contracts'),
    })
    expect(missing.out).toMatch(/^missing {3}.*OrderPaid\.v1\.schema\.json$/m)
    expect(await files()).toEqual({})

    await contracts(module)
    await writeFile(join(folder, 'contracts', 'OrderPaid.v1.ts'), 'edited')
    const edited = await contracts(module, '--check')
    expect(edited).toMatchObject({
      code: 1,
      out: expect.stringMatching(/^outdated {2}.*OrderPaid\.v1\.ts\n1 contracts/),
      error: expect.stringContaining('Keep formatters such as Prettier out of that folder'),
    })
    await writeFile(join(folder, 'contracts', 'OrderPaid.v1.schema.json'), 'no JSON')
    expect(await contracts(module, '--check')).toMatchObject({
      code: 1,
      out: expect.stringContaining('OrderPaid v1: the published file is not a JSON Schema: restore it\n'),
    })
  })

  it.each([
    ['merge markers', (text: string) => `<<<<<<< HEAD\n${text}=======\n${text}>>>>>>> main\n`],
    ['a trailing comma', (text: string) => text.replace(/\n}\n$/, ',\n}\n')],
    ['no content', () => ''],
    ['JSON that is not an object', () => '[]'],
  ])('advises restoring a schema file with %s, and not a new version', async (_, damage) => {
    const { folder, event, contracts, files } = await setUp()
    const module = await event('OrderPaid', 1, PAID)
    await contracts(module)
    const written = await files()
    const path = join(folder, 'contracts', 'OrderPaid.v1.schema.json')
    await writeFile(path, damage(await readFile(path, 'utf8')))
    const advice = `${path} is not a JSON Schema in UTF-8. Restore the published file, for example from git.\n`
    expect(await contracts(module, '--check')).toMatchObject({ code: 1, error: advice })
    expect(await contracts(module)).toMatchObject({ code: 1, error: `Nothing was written. ${advice}` })
    expect(await contracts(module, '--force')).toMatchObject({ code: 0 })
    expect(await files()).toEqual(written)
  })

  it('advises undoing a changed aggregateType, and warns if a new version keeps the change', async () => {
    const { event, module, contracts } = await setUp()
    const renamed = async (version: number): Promise<string> =>
      module(
        (await readFile(await event('OrderPaid', version, PAID), 'utf8')).replace("'Order'", "'Purchase'"),
      )
    await contracts(await event('OrderPaid', 1, PAID))
    for (const flags of [['--check'], []]) {
      const { code, error } = await contracts(await renamed(1), ...flags)
      expect(code).toBe(1)
      expect(error).toContain('changed from "Order" to "Purchase" in OrderPaid v1. Undo that change')
      expect(error).not.toContain('upcast')
    }
    await contracts(await renamed(2))
    expect(await contracts(await renamed(2), '--check')).toMatchObject({
      code: 0,
      out: expect.stringContaining('OrderPaid v2: warning: this version changes the `aggregateType`'),
    })
  })

  it('treats files with Windows line endings as unchanged', async () => {
    const { folder, event, contracts, files } = await setUp()
    const module = await event('OrderPaid', 1, PAID)
    await contracts(module)
    for (const [name, text] of Object.entries(await files()))
      await writeFile(join(folder, 'contracts', name), text.replaceAll('\n', '\r\n'))
    expect(await contracts(module, '--check')).toMatchObject({ code: 0 })
  })

  it.each<[string, (text: string) => string]>([
    ['a byte order mark', (text) => `\ufeff${text}`],
    ['a blank last line', (text) => `${text}\n`],
    ['no last line break', (text) => text.trimEnd()],
  ])('reads files that were saved with %s', async (_, saved) => {
    const { event, contracts, files, folder } = await setUp()
    const module = await event('OrderPaid', 1, PAID)
    await contracts(module)
    for (const [name, text] of Object.entries(await files()))
      await writeFile(join(folder, 'contracts', name), saved(text))
    expect(await contracts(module, '--check')).toMatchObject({ code: 0 })
  })

  it.each<[string, (text: string) => Buffer]>([
    ['Windows-1252', (text) => Buffer.from(text, 'latin1')],
    ['UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['UTF-16 without a byte order mark', (text) => Buffer.from(text.replace('ö', 'o'), 'utf16le')],
  ])('asks for UTF-8 if a schema file is in %s, and changes nothing', async (_, saved) => {
    const { event, contracts, files, folder } = await setUp()
    const module = await event('OrderPaid', 1, "z.object({ city: z.literal('Köln') })")
    await contracts(module)
    const name = 'OrderPaid.v1.schema.json'
    await writeFile(join(folder, 'contracts', name), saved((await files())[name] ?? ''))
    const before = await files()

    const { code, error } = await contracts(module)

    expect([code, await files()]).toEqual([1, before])
    expect(error).toMatch(/OrderPaid\.v1\.schema\.json.* is not .*UTF-8/)
    expect(error).not.toContain('city')
  })

  it('quotes a path with a space in the command that it suggests', async () => {
    const { event, module, contracts } = await setUp()
    await event('OrderPaid', 1, PAID)
    const path = await module(`export * from './events-1.js'`, 'my events.ts')
    expect((await contracts(path, '--check')).error).toContain(`outbox contracts '${path}' --out`)
  })

  it('describes a compatible change, and writes it', async () => {
    const { event, contracts, files } = await setUp()
    await contracts(await event('OrderPaid', 1, PAID))
    const wider = await event('OrderPaid', 1, PAID.replace('z.int()', 'z.int(), note: z.string().optional()'))
    const line = 'OrderPaid v1: data.total.note: optional property added (compatible)\n'
    expect(await contracts(wider, '--check')).toMatchObject({
      code: 1,
      out: expect.stringContaining(line),
      error: expect.stringContaining('Out of date.'),
    })
    expect(await contracts(wider)).toMatchObject({ code: 0, out: expect.stringContaining(line), error: '' })
    expect((await files())['OrderPaid.v1.ts']).toContain('note?: string')

    const described = await event(
      'OrderPaid',
      1,
      `${PAID.replace('z.int()', 'z.int(), note: z.string().optional()')}.describe('Money came')`,
    )
    expect(await contracts(described)).toMatchObject({
      code: 0,
      out: expect.stringContaining('OrderPaid v1: only descriptions or formatting changed (compatible)\n'),
    })
  })

  it('warns of a change that rejects earlier events, and still writes it', async () => {
    const { event, contracts } = await setUp()
    await contracts(await event('OrderPaid', 1, PAID))
    const stricter = await event('OrderPaid', 1, `${PAID}.extend({ currency: z.string() })`)
    const out = expect.stringMatching(/^OrderPaid v1: data.currency: warning: .*`upcast`$/m)
    expect(await contracts(stricter, '--check')).toMatchObject({ out })
    expect(await contracts(stricter)).toMatchObject({ code: 0, out, error: '' })
  })

  it('refuses a change that would break consumers, unless --force is given', async () => {
    const { event, contracts, files } = await setUp()
    await contracts(await event('OrderPaid', 1, PAID))
    const before = await files()
    const broken = await event('OrderPaid', 1, 'z.object({ total: z.object({}) })')
    const line = 'OrderPaid v1: data.total.cents: required property removed\n'
    expect(await contracts(broken, '--check')).toMatchObject({
      code: 1,
      out: expect.stringContaining(line),
      error:
        'Incompatible with the published contracts: OrderPaid v1. Raise its `version` and give it an `upcast`.\n',
    })
    expect(await contracts(broken)).toMatchObject({
      code: 1,
      out: expect.stringContaining(line),
      error:
        'Nothing was written, because the changes would break existing consumers: OrderPaid v1. Raise its `version` and give it an `upcast`, or overwrite it with --force.\n',
    })
    expect(await files()).toEqual(before)
    expect(await contracts(broken, '--force')).toMatchObject({ code: 0, out: expect.stringContaining(line) })
    expect((await files())['OrderPaid.v1.ts']).not.toContain('cents')
  })

  it('keeps the old version when a new one is added, and exports the newest from the index', async () => {
    const { event, contracts, files } = await setUp()
    await contracts(await event('OrderPaid', 9, PAID))
    await contracts(await event('OrderPaid', 8, PAID))
    const before = await files()
    const raised = await event('OrderPaid', 10, 'z.object({ total: z.string() })')
    expect(await contracts(raised)).toMatchObject({ code: 0, error: '' })
    const after = await files()
    expect(after).toMatchObject({ ...before, 'index.ts': expect.any(String) })
    expect(after['OrderPaid.v10.ts']).toContain('total: string')
    expect(after['index.ts']).toContain('from "./OrderPaid.v10.js"')
    expect(after['index.ts']).not.toContain('OrderPaid.v9')
    expect(await contracts(raised, '--check')).toMatchObject({ code: 0 })
  })

  it('prints one JSON document with --json', async () => {
    const { folder, event, contracts } = await setUp()
    await contracts(await event('OrderPaid', 1, PAID))
    const { code, out, error } = await contracts(await event('OrderPaid', 1, 'z.object({})'), '--json')
    expect(code).toBe(1)
    expect(JSON.parse(out)).toEqual({
      out: join(folder, 'contracts'),
      ok: false,
      written: false,
      events: [
        {
          type: 'OrderPaid',
          version: 1,
          state: 'changed',
          compatible: false,
          changes: [{ path: 'data.total', what: 'required property removed', compatible: false }],
          warnings: [],
        },
      ],
      files: [
        { name: 'OrderPaid.v1.schema.json', state: 'outdated' },
        { name: 'OrderPaid.v1.ts', state: 'outdated' },
        { name: 'index.ts', state: 'unchanged' },
      ],
    })
    expect(error).toContain('Nothing was written')
  })

  it.each<[string, (setup: ContractsSetup) => Promise<string>, string]>([
    [
      'the module does not exist',
      async () => '/nowhere/events.ts',
      'Expected `/nowhere/events.ts` to be a TypeScript or JavaScript file, but there is no file',
    ],
    [
      'the module throws',
      ({ module }) => module("throw new Error('no table\\nsecond line')"),
      'to load, got an error: no table\n',
    ],
    ['the module has a syntax error', ({ module }) => module('export const = 1'), 'to load, got an error: '],
    [
      'the module defines no events',
      ({ module }) => module('export const a = 1, b = { type: "x" }'),
      'but found none among its 2 exports. Export the result of `defineEvent`\n',
    ],
    [
      'a type has no JSON Schema',
      ({ event }) => event('OrderPaid', 1, 'z.object({ at: z.date() })'),
      'Expected `data.at` of event `OrderPaid` v1 to have a type that JSON Schema supports',
    ],
  ])('fails with one line when %s', async (_, make, message) => {
    const setup = await setUp()
    const { code, out, error } = await setup.contracts(await make(setup))
    expect({ code, out }).toEqual({ code: 1, out: '' })
    expect(error).toContain(message)
    expect(error.trimEnd()).not.toContain('\n')
  })

  it('reads a CommonJS module that uses an unknown schema library', async () => {
    const { module, contracts, files } = await setUp()
    const path = await module(
      `const schema = { '~standard': { version: 1, vendor: 'own', validate: (value) => ({ value }), jsonSchema: { output: () => ({ type: 'string' }) } } }
       module.exports = { paid: { type: 'OrderPaid', version: 1, aggregateType: 'Order', schema, create() {} } }`,
      'cjs',
    )
    expect(await contracts(path)).toMatchObject({ code: 0 })
    expect((await files())['OrderPaid.v1.ts']).toContain('data: string')
  })

  it('writes types that accept correct consumer code and reject mistakes', async () => {
    const { folder, event, contracts } = await setUp()
    const schema = `z.object({
      items: z.array(z.object({ minItems: z.int(), required: z.boolean().optional() })).min(1).max(3),
      pair: z.tuple([z.string(), z.number()]),
      prices: z.record(z.string(), z.number()),
      fees: z.record(z.enum(['card', 'cash']), z.number()),
      note: z.string().nullable(),
      payment: z.discriminatedUnion('kind', [
        z.object({ kind: z.literal('card'), digits: z.string() }),
        z.object({ kind: z.literal('cash') }),
      ]),
      get parent() { return schema.optional() },
      money: z.object({ cents: z.int() }).meta({ id: 'Money', title: 'Money' }),
    })`
    const module = await event('order.paid', 2, 'null')
    await writeFile(
      module,
      `import { z } from 'zod'\nimport { defineEvent } from ${JSON.stringify(join(process.cwd(), 'lib/event/define-event.ts'))}\nconst schema = ${schema}\nexport default defineEvent('order.paid', { version: 2, aggregateType: 'Order', schema })\n`,
    )
    expect(await contracts(module)).toMatchObject({ code: 0, error: '' })
    await writeFile(
      join(folder, 'consumer.ts'),
      `import type { OrderPaid, OrderPaidData } from './contracts/index.js'
export function read({ metadata, data }: OrderPaid): readonly unknown[] {
  const version: 2 = metadata.schemaVersion
  const first: number | undefined = data.items[0]?.minItems
  const [text, number]: [string, number] = data.pair
  const parent: OrderPaidData | undefined = data.parent
  const digits = data.payment.kind === 'card' ? data.payment.digits.length : 0
  const fee: number = data.fees.card
  // @ts-expect-error no such property
  data.total
  // @ts-expect-error it may be null
  data.note.length
  // @ts-expect-error it may be absent
  metadata.aggregateVersion.toFixed()
  return [version, first, text, number, parent, digits, data.prices['x'], data.money.cents, fee, metadata.context?.['tenant']]
}
`,
    )
    expect(await compilerErrors(join(folder, 'consumer.ts'))).toBe('')
  })

  it('runs as a separate process, on a module that imports this package', async () => {
    const { folder } = await setUp()
    await mkdir(join(folder, 'out'))
    await rm(join(folder, 'node_modules'))
    const args = [
      '--import',
      'tsx',
      'bin/outbox.ts',
      'contracts',
      'examples/orders/events.ts',
      '--json',
      '--out',
      join(folder, 'out'),
    ]
    const { stdout, stderr } = await execute(process.execPath, args, {
      env: { ...process.env, NODE_NO_WARNINGS: '1' },
    })
    expect(JSON.parse(stdout)).toMatchObject({ ok: true, written: true })
    expect(stderr).toBe('')
  })
})
