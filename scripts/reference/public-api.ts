import GithubSlugger from 'github-slugger'
import { Node, type SourceFile } from 'ts-morph'
import { type Declaration, Declarations } from './declarations.js'
import { type EntryPoint, readEntryPoint } from './entry-point.js'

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
    this.entryPoints = Object.entries(files).map(([name, path]) =>
      readEntryPoint(name, this.#declarations.file(path), this.#declarations),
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
