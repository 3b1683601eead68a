import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { listPages, reference } from '../../../scripts/reference/reference.js'
import { isGenerated } from '../../../scripts/reference/written-pages.js'

const lists = await listPages()

describe('the API reference', () => {
  const { pages, undocumented } = reference('.', lists)

  it('has a docstring for each exported name and each of its public members', () => {
    expect(undocumented).toEqual([])
  })

  it('matches the docstrings (if not, run `npm run reference`)', () => {
    const committed = readdirSync('docs/reference').map((file) => `docs/reference/${file}`)
    expect(committed.filter(isGenerated).toSorted()).toEqual([...pages.keys()].toSorted())
    for (const [path, markdown] of pages) expect(readFileSync(path, 'utf8')).toBe(markdown)
  })

  it.each([
    [
      'serverless-outbox',
      'defineEvent Outbox defineConsumer createConsumer deliveryOf PermanentError RetryLaterError',
    ],
    ['cdk', 'TransactionalOutbox OutboxConsumer'],
    ['testing', 'recordOutbox recordConsumer eventBridgeEvent sqsEvent'],
  ])('has an example for the exports that most users call, in %s', (page, names) => {
    const entries = pages.get(`docs/reference/${page}.md`)?.split(/^### /m) ?? []
    const withExample = entries.filter((entry) => /^```ts$/m.test(entry)).map((entry) => entry.split('\n')[0])
    expect(withExample).toEqual(expect.arrayContaining(names.split(' ')))
  })

  it('reports a missing docstring, even in a base type that is not exported', () => {
    const folder = mkdtempSync(join(tmpdir(), 'outbox-reference-'))
    try {
      mkdirSync(join(folder, 'lib'))
      writeFileSync(
        join(folder, 'package.json'),
        JSON.stringify({ name: 'pots', exports: { '.': { default: './dist/lib/index.js' } } }),
      )
      writeFileSync(join(folder, 'lib/index.ts'), "export type { Pot } from './pot.js'\n")
      writeFileSync(
        join(folder, 'lib/pot.ts'),
        [
          'interface Vessel { readonly volume: number }',
          'export interface Pot extends Vessel {',
          '  /** What is in it. */ readonly tea: string',
          '  /** @default 1 */ readonly spouts?: number',
          '  readonly lid?: { readonly knob: boolean }',
          '}',
        ].join('\n'),
      )
      expect(reference(folder).undocumented).toEqual([
        'Pot',
        'Pot.spouts',
        'Pot.lid',
        'Pot.lid.knob',
        'Pot.volume',
      ])
    } finally {
      rmSync(folder, { recursive: true })
    }
  })
})
