import { readdir, readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'

export const NOTICES_FILE = 'dist/THIRD-PARTY-NOTICES.txt'

const INTRODUCTION = `serverless-outbox contains code from the packages below. Your lock file does not show these copies.
Each section lists the packages that have the same notice, followed by that notice.`

const NO_NOTICE = 'These packages ship no notice. Their package.json names the licence in brackets.'

const SEPARATOR = `\n\n${'-'.repeat(80)}\n\n`

/** Matches a path up to the folder of its innermost package. */
const PACKAGE_FOLDER = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/

/**
 * Returns a text with the name, version, licence and notice of each package that the files belong to.
 * @param files what the bundlers have read, as absolute paths or relative to the root
 */
export async function thirdPartyNotices(root: string, files: readonly string[]): Promise<string> {
  const folders = new Set(files.flatMap((file) => PACKAGE_FOLDER.exec(file.replaceAll('\\', '/')) ?? []))
  const packagesByNotice = new Map<string, Set<string>>()
  for (const folder of [...folders].map((path) => resolve(root, path))) {
    const { name, version, license } = JSON.parse(await readFile(join(folder, 'package.json'), 'utf8'))
    const notice = await readNotice(folder)
    const packages = packagesByNotice.get(notice) ?? new Set()
    packagesByNotice.set(notice, packages.add(`${name}@${version} (${license ?? 'no licence'})`))
  }
  const sections = [...packagesByNotice].map(
    ([notice, packages]) => `${[...packages].sort().join('\n')}\n\n${notice}`,
  )
  return `${[INTRODUCTION, ...sections.sort()].join(SEPARATOR)}\n`
}

/** The Apache licence requires a package's NOTICE file as well as its licence. */
async function readNotice(folder: string): Promise<string> {
  const names = (await readdir(folder)).filter((name) => /^(licen[cs]e|copying|notice)\b/i.test(name))
  const texts = await Promise.all(names.sort().map((name) => readFile(join(folder, name), 'utf8')))
  return texts.join('\n').trimEnd() || NO_NOTICE
}
