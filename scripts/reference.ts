import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { listPages, reference } from './reference/reference.js'

// Writes docs/reference from the docstrings of what the package exports, and from its lists, such as the flags.

const { pages, undocumented } = reference('.', await listPages())
rmSync('docs/reference', { recursive: true, force: true })
for (const [path, markdown] of pages) {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, markdown)
}
for (const name of undocumented) console.error(`${name} has no docstring`)
if (undocumented.length > 0) process.exitCode = 1
