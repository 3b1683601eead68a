import type { ExportDeclaration, SourceFile } from 'ts-morph'
import { Node } from 'ts-morph'
import type { Declaration, Declarations } from './declarations.js'

export interface PublicName {
  readonly name: string
  readonly declaration: Declaration
  /** Whether it is exported only as a type, so that users cannot call `new` on it. */
  readonly isType: boolean
}

export interface Section {
  readonly title: string
  readonly names: readonly PublicName[]
}

/** The exports of one import path. The comments in its `index.ts` divide them into sections. */
export interface EntryPoint {
  /** `serverless-outbox/cdk` */
  readonly name: string
  /** The file name of its page. */
  readonly page: string
  readonly about: string
  readonly sections: readonly Section[]
}

export function readEntryPoint(name: string, file: SourceFile, declarations: Declarations): EntryPoint {
  const sections = new Map<string, PublicName[]>()
  let title = 'Exports'
  for (const statement of file.getExportDeclarations()) {
    title = heading(statement) ?? title
    sections.set(title, [...(sections.get(title) ?? []), ...publicNames(statement, file, declarations)])
  }
  return {
    name,
    page: `${name.replace(/^serverless-outbox\//, '').replaceAll('/', '-')}.md`,
    about:
      /^\/\*\*(.*?)\*\//s
        .exec(file.getFullText())?.[1]
        ?.replace(/\s*\n \* ?/g, '\n')
        .trim() ?? '',
    sections: [...sections].map(([title, names]) => ({ title, names: readingOrder(names) })),
  }
}

/** `// Title` above the first export of a section. */
function heading(statement: ExportDeclaration): string | undefined {
  const comments = statement.getLeadingCommentRanges().map((comment) => comment.getText())
  return comments.find((text) => text.startsWith('// '))?.slice(3)
}

function publicNames(
  statement: ExportDeclaration,
  file: SourceFile,
  declarations: Declarations,
): PublicName[] {
  return statement.getNamedExports().map((specifier) => {
    const name = specifier.getAliasNode()?.getText() ?? specifier.getName()
    const declaration = declarations.find(file, name)
    if (declaration === undefined)
      throw new Error(`Expected '${name}' of ${file.getBaseName()} to be declared`)
    return { name, declaration, isType: statement.isTypeOnly() || specifier.isTypeOnly() }
  })
}

/** Orders the exports: classes, functions and constants first, then the types in the order that those mention them. */
export function readingOrder(names: readonly PublicName[]): readonly PublicName[] {
  const types = new Map(names.filter(({ isType }) => isType).map((name) => [name.name, name]))
  const values = names.filter(({ isType }) => !isType).toSorted((a, b) => rank(a) - rank(b))
  const ordered = new Set(values)
  const follow = ({ declaration }: PublicName): void => {
    for (const word of declaration.getText().match(/\w+/g) ?? []) {
      const type = types.get(word)
      if (type === undefined || ordered.has(type)) continue
      ordered.add(type)
      follow(type)
    }
  }
  values.forEach(follow)
  return [...new Set([...ordered, ...types.values()])]
}

function rank({ declaration }: PublicName): number {
  if (Node.isClassDeclaration(declaration)) return 0
  return Node.isFunctionDeclaration(declaration) ? 1 : 2
}
