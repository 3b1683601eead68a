import { dirname, join } from 'node:path'
import {
  type ClassDeclaration,
  type FunctionDeclaration,
  type InterfaceDeclaration,
  Project,
  type SourceFile,
  type TypeAliasDeclaration,
  type VariableDeclaration,
} from 'ts-morph'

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
