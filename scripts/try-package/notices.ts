import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { NOTICES_FILE } from '../third-party-notices.js'
import { assertPermissive } from './licences.js'
import type { Trial } from './trial.js'

/** The comment that esbuild or rolldown puts before a package's module, in a bundle that is not minified. */
const MODULE_COMMENT = /^\s*\/\/(?:#region)? \S*node_modules\/\S+$/gm

/** The console's page is minified, and has no source map. */
const CONSOLE_MODULES: readonly string[] = ['node_modules/preact/']

/**
 * Checks the packed list of third-party packages. The build writes it from the bundlers' records, so this looks
 * elsewhere: in the comments of the packed code, and in the source maps of the functions.
 */
export async function checkNotices({ unpacked, repository }: Trial): Promise<string> {
  const modules = [...CONSOLE_MODULES]
  for (const code of await readFiles(unpacked, /\.[cm]?js$/))
    modules.push(...(code.match(MODULE_COMMENT) ?? []))
  for (const map of await readFiles(join(repository, 'build/meta'), /\.map$/))
    modules.push(...JSON.parse(map).sources)
  const { listed, found } = assertListed(await readFile(join(unpacked, NOTICES_FILE), 'utf8'), modules)
  return `${NOTICES_FILE} lists ${listed} packages with permissive licences, including all ${found} in the code`
}

/**
 * @returns how many packages the notices list, and how many the modules belong to
 * @throws Error if a module's package is not listed, or a listed licence is not permissive
 */
export function assertListed(notices: string, modules: readonly string[]): { listed: number; found: number } {
  const listed = [...notices.matchAll(/^(\S+)@\d\S* \((.+)\)$/gm)].map(([, name = '', license]) => ({
    name,
    license,
  }))
  assertPermissive(listed)
  const found = new Set(
    modules.flatMap((path) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? []),
  )
  const missing = [...found].filter((name) => !listed.some((entry) => entry.name === name))
  if (missing.length > 0) throw new Error(`Expected ${NOTICES_FILE} to list ${missing.join(', ')}`)
  return { listed: listed.length, found: found.size }
}

async function readFiles(folder: string, name: RegExp): Promise<readonly string[]> {
  const texts: string[] = []
  for (const path of await readdir(folder, { recursive: true }))
    if (name.test(path)) texts.push(await readFile(join(folder, path), 'utf8'))
  return texts
}
