import { execFile } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { type ESTree, parseSync } from 'vite'
import { codeBlocks } from '../support/docs/pages.js'

const FOLDER = `build/code-blocks-${process.pid}`
const CONTEXTS = 'test/docs/contexts'
/** The pages about testing import the files of the tutorial. */
const NOTES_APP = ['docs/guide/01-start.md', 'docs/guide/06-test.md', 'docs/testing.md']
/** `<folder of the page>/<file of the block>(<line>,<column>): error <message>` */
const ERROR = /^(.+)\/[^/]+\.ts\((\d+),\d+\): error (TS\d+: .*)$/

/**
 * Type-checks the pages' TypeScript blocks in one compiler run, with this project's settings. Each block is a module.
 * It can use what earlier blocks on its page declare, and what the page's file in `test/docs/contexts` exports.
 *
 * @returns errors, as `<page>:<line>: <message>`
 */
export async function compileBlocks(pages: readonly string[]): Promise<readonly string[]> {
  await rm(FOLDER, { recursive: true, force: true })
  for (const page of pages) await writeModules(page)
  const settings = {
    extends: relative(FOLDER, 'tsconfig.json'),
    compilerOptions: { declaration: false, rootDirs: NOTES_APP },
    include: ['.'],
  }
  await writeFile(join(FOLDER, 'tsconfig.json'), JSON.stringify(settings))
  const printed = await new Promise<string>((resolve) => {
    // If tsc fails without output, report that. Otherwise a compiler that cannot start would pass the test.
    execFile('node_modules/.bin/tsc', ['-p', FOLDER, '--pretty', 'false'], (error, stdout, stderr) =>
      resolve(`${stdout}${stderr}` || (error?.message ?? '')),
    )
  })
  await rm(FOLDER, { recursive: true })
  // Lines that begin with a space explain the one above.
  const errors = printed.split(/\n(?! )/).filter((error) => error !== '')
  return errors
    .map(withPageLocation)
    .toSorted((one, other) => one.localeCompare(other, 'en', { numeric: true }))
}

async function writeModules(page: string): Promise<void> {
  const folder = join(FOLDER, page)
  const context = join(CONTEXTS, page.replace(/\.md$/, '.ts'))
  const visible: NamedModule[] = []
  if (existsSync(context)) {
    const names = declaredNames(readFileSync(context, 'utf8')).filter(({ isExported }) => isExported)
    visible.push({ path: importPath(relative(folder, context)), names })
  }
  for (const { line, code, file = `${line}.ts` } of codeBlocks(page).filter(
    ({ language }) => language === 'ts',
  )) {
    const names = declaredNames(code)
    const path = join(folder, file)
    await mkdir(dirname(path), { recursive: true })
    await writeFile(path, blockModule({ line, code, names }, visible))
    visible.push({ path: importPath(`./${file}`), names })
  }
}

function importPath(path: string): string {
  return path.replace(/\.ts$/, '.js')
}

function withPageLocation(error: string): string {
  const [first = '', ...more] = error.split('\n')
  const [, folder, line, message] = ERROR.exec(first) ?? []
  if (folder === undefined) return error
  const page = relative(FOLDER, folder)
  const hint = /Cannot find name|No value exists/.test(first)
    ? [`  Declare it in the block, or in ${join(CONTEXTS, page.replace(/\.md$/, '.ts'))} with its real type.`]
    : []
  return [`${page}:${line}: ${message}`, ...more, ...hint].join('\n')
}

interface NamedModule {
  /** The path to use in an import. */
  readonly path: string
  readonly names: readonly DeclaredName[]
}

interface NamedBlock {
  /** The block's first line on the page, counted from 1. */
  readonly line: number
  readonly code: string
  readonly names: readonly DeclaredName[]
}

/**
 * Turns a block into a module that compiles alone. Each line keeps its line number, so errors point into the page.
 * Outside a class, `this` is a CDK stack.
 *
 * @param visible modules whose names the block may use. If several declare a name, the last one wins.
 */
function blockModule({ line, code, names }: NamedBlock, visible: readonly NamedModule[]): string {
  const taken = new Set(names.map(({ name }) => name))
  const imports = visible.toReversed().map((module) => {
    const free = module.names.filter(({ name }) => !taken.has(name))
    for (const { name } of free) taken.add(name)
    return `import { ${specifiers(free)} } from '${module.path}'`
  })
  const isInClass = /\bclass /.test(code)
  const stack = isInClass
    ? []
    : [`import type { Stack as Self } from 'aws-cdk-lib'`, 'declare const self: Self']
  return [
    [...imports, ...stack].join('; '),
    '\n'.repeat(line - 1),
    // `self` is as long as `this`, so column numbers stay the same.
    isInClass ? code : code.replace(/\bthis\b/g, 'self'),
    `export { ${specifiers(names.filter(({ isExported }) => !isExported))} }\n`,
  ].join('')
}

function specifiers(names: readonly DeclaredName[]): string {
  return names.map(({ name, isType }) => (isType ? `type ${name}` : name)).join(', ')
}

interface DeclaredName {
  readonly name: string
  readonly isType: boolean
  readonly isExported: boolean
}

/** Lists a module's top-level names, including the imported ones. */
function declaredNames(code: string): readonly DeclaredName[] {
  return parseSync('block.ts', code).program.body.flatMap((statement) => {
    if (statement.type !== 'ExportNamedDeclaration') return namesOf(statement, false)
    if (statement.declaration !== null) return namesOf(statement.declaration, true)
    return statement.specifiers.flatMap(({ exported, exportKind }) =>
      'name' in exported ? [{ name: exported.name, isType: exportKind === 'type', isExported: true }] : [],
    )
  })
}

function namesOf(statement: ESTree.Statement, isExported: boolean): DeclaredName[] {
  const named = (isType: boolean, names: readonly string[]): DeclaredName[] =>
    names.map((name) => ({ name, isType, isExported }))
  switch (statement.type) {
    case 'ImportDeclaration':
      return statement.specifiers.flatMap((one) =>
        named(statement.importKind === 'type' || ('importKind' in one && one.importKind === 'type'), [
          one.local.name,
        ]),
      )
    case 'VariableDeclaration':
      return named(
        false,
        statement.declarations.flatMap(({ id }) => boundNames(id)),
      )
    case 'FunctionDeclaration':
    case 'TSDeclareFunction':
    case 'ClassDeclaration':
      return named(false, statement.id === null ? [] : [statement.id.name])
    case 'TSInterfaceDeclaration':
    case 'TSTypeAliasDeclaration':
      return named(true, [statement.id.name])
    default:
      return []
  }
}

function boundNames(pattern: ESTree.BindingPattern | ESTree.BindingRestElement): string[] {
  switch (pattern.type) {
    case 'Identifier':
      return [pattern.name]
    case 'ObjectPattern':
      return pattern.properties.flatMap((one) => boundNames(one.type === 'Property' ? one.value : one))
    case 'ArrayPattern':
      return pattern.elements.flatMap((one) => (one === null ? [] : boundNames(one)))
    case 'AssignmentPattern':
      return boundNames(pattern.left)
    case 'RestElement':
      return boundNames(pattern.argument)
  }
}
