import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { listPages, reference } from './reference/reference.js'
import { isGenerated } from './reference/written-pages.js'

// Writes docs/reference from the docstrings of what the package exports, and from its lists, such as the flags.

const { pages, undocumented } = reference('.', await listPages())
const existing = readdirSync('docs/reference').map((file) => `docs/reference/${file}`)
for (const path of existing.filter(isGenerated)) rmSync(path)
for (const [path, markdown] of pages) writeFileSync(path, markdown)
for (const name of undocumented) console.error(`${name} has no docstring`)
if (undocumented.length > 0) process.exitCode = 1
