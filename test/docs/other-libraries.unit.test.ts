import { readFile } from 'node:fs/promises'
import { expect, it } from 'vitest'

const page = await readFile(new URL('../../docs/other-libraries.md', import.meta.url), 'utf8')

it.each(['electrodb', 'toolbox', 'document-client', 'low-level'])(
  'docs/other-libraries.md shows the tested code for %s',
  async (name) => {
    const source = await readFile(new URL(`../other-libraries/${name}-writer.ts`, import.meta.url), 'utf8')
    const [, indent = '', code = ''] =
      new RegExp(`^( *)// docs: ${name}\\n(.*?)^ *// end$`, 'ms').exec(source) ?? []
    const shown = code.replaceAll(new RegExp(`^${indent}`, 'gm'), '')
    expect(shown).toContain('new TransactWrite')
    expect(page).toContain(`\`\`\`ts\n${shown}\`\`\``)
  },
)
