import { execFile } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { codeBlocks } from '../support/docs/pages.js'
import { blockModule, type NamedModule } from './block-module.js'
import { declaredNames } from './declared-names.js'

const FOLDER = 'build/code-blocks'
const CONTEXTS = 'test/docs/contexts'
/** `<folder of the page>/<file of the block>(<line>,<column>): error <message>` */
const ERROR = /^(.+)\/[^/]+\.ts\((\d+),\d+\): error (TS\d+: .*)$/

/**
 * Type-checks the TypeScript blocks of pages, all in one run, under the settings of this project. Each is a module, which
 * also has what blocks above it on the page declare, and what the page's context exports: the module of the page's name in
 * `test/docs/contexts`.
 *
 * @returns errors, as `<page>:<line>: <message>`
 */
export async function compileBlocks(pages: readonly string[]): Promise<readonly string[]> {
  await rm(FOLDER, { recursive: true, force: true })
  for (const page of pages) await writeModules(page)
  const settings = {
    extends: relative(FOLDER, 'tsconfig.json'),
    // The page about testing imports the files of the tutorial.
    compilerOptions: { declaration: false, rootDirs: ['docs/getting-started.md', 'docs/testing.md'] },
    include: ['.'],
  }
  await writeFile(join(FOLDER, 'tsconfig.json'), JSON.stringify(settings))
  const printed = await new Promise<string>((resolve) => {
    // Errors are what is asked for: it fails with them.
    execFile('node_modules/.bin/tsc', ['-p', FOLDER, '--pretty', 'false'], (_, stdout, stderr) =>
      resolve(`${stdout}${stderr}`),
    )
  })
  await rm(FOLDER, { recursive: true })
  // Lines that begin with a space explain the one above.
  const errors = printed.split(/\n(?! )/).filter((error) => error !== '')
  return errors.map(onPage).toSorted((one, other) => one.localeCompare(other, 'en', { numeric: true }))
}

async function writeModules(page: string): Promise<void> {
  const folder = join(FOLDER, page)
  const context = join(CONTEXTS, page.replace(/\.md$/, '.ts'))
  const visible: NamedModule[] = []
  if (existsSync(context)) {
    const names = declaredNames(readFileSync(context, 'utf8')).filter(({ isExported }) => isExported)
    visible.push({ path: asImported(relative(folder, context)), names })
  }
  for (const { line, code, file = `${line}.ts` } of codeBlocks(page).filter(
    ({ language }) => language === 'ts',
  )) {
    const names = declaredNames(code)
    const path = join(folder, file)
    await mkdir(dirname(path), { recursive: true })
    await writeFile(path, blockModule({ line, code, names }, visible))
    visible.push({ path: asImported(`./${file}`), names })
  }
}

function asImported(path: string): string {
  return path.replace(/\.ts$/, '.js')
}

function onPage(error: string): string {
  const [first = '', ...more] = error.split('\n')
  const [, folder, line, message] = ERROR.exec(first) ?? []
  if (folder === undefined) return error
  const page = relative(FOLDER, folder)
  const hint = /Cannot find name|No value exists/.test(first)
    ? [`  Declare it in the block, or in ${join(CONTEXTS, page.replace(/\.md$/, '.ts'))} with its real type.`]
    : []
  return [`${page}:${line}: ${message}`, ...more, ...hint].join('\n')
}
