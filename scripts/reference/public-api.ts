import { dirname, join } from 'node:path'
import GithubSlugger from 'github-slugger'
import {
  type ClassDeclaration,
  type FunctionDeclaration,
  type InterfaceDeclaration,
  Node,
  Project,
  type SourceFile,
  type TypeAliasDeclaration,
  type VariableDeclaration,
} from 'ts-morph'
import { type EntryPoint, readEntryPoint, withDeprecatedApart } from './entry-point.js'

export interface Place {
  /** File name. */
  readonly page: string
  readonly anchor: string
}

/** The package's exports, and where each is documented. */
export class PublicApi {
  readonly entryPoints: readonly EntryPoint[]
  readonly #declarations = new Declarations()
  readonly #places = new Map<Declaration, Place>()

  /** @param files the `index.ts` of each path that users import */
  constructor(files: Readonly<Record<string, string>>) {
    this.entryPoints = withDeprecatedApart(
      Object.entries(files).map(([name, path]) =>
        readEntryPoint(name, this.#declarations.file(path), this.#declarations),
      ),
    )
    for (const { name, page, sections } of this.entryPoints) {
      const slugger = new GithubSlugger()
      slugger.slug(name)
      for (const section of sections) {
        slugger.slug(section.title)
        for (const { name, declaration } of section.names)
          this.#places.set(declaration, { page, anchor: slugger.slug(name) })
      }
    }
  }

  /** Resolves a type reference to its declaration. Undefined if the node is not a type from this package. */
  declarationOf(node: Node): Declaration | undefined {
    const name = Node.isTypeReference(node)
      ? node.getTypeName()
      : Node.isExpressionWithTypeArguments(node)
        ? node.getExpression()
        : undefined
    return name && this.find(node.getSourceFile(), name.getText())
  }

  find(file: SourceFile, name: string): Declaration | undefined {
    return this.#declarations.find(file, name)
  }

  isPublic(declaration: Declaration): boolean {
    return this.#places.has(declaration)
  }

  /** Where an export is documented. */
  placeOf(declaration: Declaration): Place {
    const place = this.#places.get(declaration)
    if (place === undefined) throw new Error(`Expected '${declaration.getName()}' to be exported`)
    return place
  }
}

export type Declaration =
  ClassDeclaration | FunctionDeclaration | InterfaceDeclaration | TypeAliasDeclaration | VariableDeclaration

/**
 * Finds a name's declaration by following imports. A type checker could do this too, but it would read a thousand files
 * and all of the CDK's types.
 */
export class Declarations {
  readonly #project = new Project({ skipAddingFilesFromTsConfig: true, skipFileDependencyResolution: true })

  file(path: string): SourceFile {
    return this.#project.addSourceFileAtPath(path)
  }

  /** Finds the declaration of `name` as seen from `file`. Undefined if it comes from a package or is built in. */
  find(file: SourceFile, name: string): Declaration | undefined {
    const own =
      file.getInterface(name) ??
      file.getTypeAlias(name) ??
      file.getClass(name) ??
      file.getFunction(name) ??
      file.getVariableDeclaration(name)
    if (own !== undefined) return own
    for (const statement of [...file.getImportDeclarations(), ...file.getExportDeclarations()]) {
      const specifier = statement.getModuleSpecifierValue()
      if (specifier === undefined || !specifier.startsWith('.')) continue
      const specifiers =
        'getNamedImports' in statement ? statement.getNamedImports() : statement.getNamedExports()
      const found = specifiers.find((each) => (each.getAliasNode()?.getText() ?? each.getName()) === name)
      if (found === undefined) continue
      const path = join(dirname(file.getFilePath()), specifier.replace(/\.js$/, '.ts'))
      return this.find(this.file(path), found.getName())
    }
    return undefined
  }
}
