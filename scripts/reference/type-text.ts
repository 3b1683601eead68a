import {
  type ArrowFunction,
  type FunctionDeclaration,
  type MethodDeclaration,
  type MethodSignature,
  Node,
  type ParameterDeclaration,
  type PropertyDeclaration,
  type PropertySignature,
} from 'ts-morph'
import type { Declaration } from './declarations.js'
import type { PublicApi } from './public-api.js'
import { type Member, memberName, shapeOf } from './shape.js'

/** The placeholder for a type that users cannot import. */
export const UNNAMED = '…'

/** Prints types as they appear in the source, on one line, and collects the exported types that they mention. */
export class TypeText {
  readonly named = new Set<Declaration>()
  /** An unexported class whose members are not documented anywhere else. */
  unexportedClass: Declaration | undefined
  readonly #api: PublicApi

  constructor(api: PublicApi) {
    this.#api = api
  }

  /** `name?: type`, `name(parameters): type`, `new Owner(parameters)`. */
  member(member: Member, owner: string): string {
    if (Node.isConstructorDeclaration(member)) return `new ${owner}(${this.#parameters(member).join(', ')})`
    const name = `${'isStatic' in member && member.isStatic() ? `${owner}.` : ''}${memberName(member)}`
    if (Node.isMethodDeclaration(member) || Node.isMethodSignature(member)) return name + this.call(member)
    const value = Node.isPropertyDeclaration(member) ? member.getInitializer() : undefined
    if (Node.isArrowFunction(value) && value.getReturnTypeNode() !== undefined) return name + this.call(value)
    if (Node.isPropertyDeclaration(member) || Node.isPropertySignature(member))
      return `${name}${member.hasQuestionToken() ? '?' : ''}${this.#typeOf(member)}`
    if (Node.isGetAccessorDeclaration(member)) return `${name}: ${this.#optional(member.getReturnTypeNode())}`
    return this.of(member).replace(/^readonly /, '')
  }

  /** What follows the name: type parameters, parameters and result. */
  call(node: ArrowFunction | FunctionDeclaration | MethodDeclaration | MethodSignature): string {
    const types = node.getTypeParameters().map((parameter) => this.of(parameter))
    const generic = types.length === 0 ? '' : `<${types.join(', ')}>`
    return `${generic}(${this.#parameters(node).join(', ')}): ${this.#optional(node.getReturnTypeNode())}`
  }

  of(node: Node): string {
    const declaration = this.#api.declarationOf(node)
    if (declaration !== undefined && !this.#api.isPublic(declaration)) {
      const usual = usualArgument(node, declaration)
      return usual === undefined ? this.#unexported(declaration) : this.of(usual)
    }
    if (declaration !== undefined) this.named.add(declaration)
    if (Node.isParameterDeclaration(node)) return this.#parameter(node)
    if (Node.isTypeLiteral(node)) return this.#object(node.getMembers())
    const values = constantValues(node, this.#api)
    if (values !== undefined) return values.join(' | ')
    const source = node.getSourceFile().getFullText()
    let text = ''
    let position = node.getStart()
    node.forEachChild((child) => {
      text += withoutComments(source.slice(position, child.getStart())) + this.of(child)
      position = child.getEnd()
    })
    text += source.slice(position, node.getEnd())
    return text
      .replace(/\s+/g, ' ')
      .replace(/([(<]) /g, '$1')
      .replace(/,? ([)>])/g, '$1')
      .replace(`<${UNNAMED}>`, '')
      .trim()
  }

  /** Spells out an unexported type, because its name means nothing to users. */
  #unexported(declaration: Declaration): string {
    if (Node.isInterfaceDeclaration(declaration))
      return this.#object(shapeOf(declaration, this.#api)?.members ?? [])
    if (Node.isClassDeclaration(declaration)) this.unexportedClass = declaration
    if (!Node.isTypeAliasDeclaration(declaration) || declaration.getTypeParameters().length > 0)
      return UNNAMED
    const type = declaration.getTypeNodeOrThrow()
    // Part of another package's type, which is easier to look up than to spell out.
    return Node.isIndexedAccessTypeNode(type) ? UNNAMED : this.of(type)
  }

  /** Leaves the type out if it needs a name that users cannot import. */
  #typeOf(property: PropertyDeclaration | PropertySignature): string {
    const type = this.#optional(property.getTypeNode())
    return type.includes(UNNAMED) ? '' : `: ${type}`
  }

  #object(members: readonly Member[]): string {
    return members.length === 0 ? '{}' : `{ ${members.map((member) => this.member(member, '')).join('; ')} }`
  }

  #parameters(node: { getParameters(): ParameterDeclaration[] }): string[] {
    return node.getParameters().map((parameter) => this.#parameter(parameter))
  }

  #parameter(node: ParameterDeclaration): string {
    const name = Node.isIdentifier(node.getNameNode()) ? node.getName() : 'options'
    const type = node.getTypeNode()
    if (type === undefined) return `${name} = ${node.getInitializer()?.getText()}`
    if (node.isRestParameter()) return `...${name}: ${this.of(type)}`
    return `${name}${node.isOptional() ? '?' : ''}: ${this.of(type)}`
  }

  #optional(type: Node | undefined): string {
    return type === undefined ? 'unknown' : this.of(type)
  }
}

/** The type argument that a conditional type stands for if none of its conditions holds. */
function usualArgument(reference: Node, declaration: Declaration): Node | undefined {
  if (!Node.isTypeReference(reference) || !Node.isTypeAliasDeclaration(declaration)) return undefined
  let type = declaration.getTypeNodeOrThrow()
  while (Node.isConditionalTypeNode(type)) type = type.getFalseType()
  const index = declaration.getTypeParameters().findIndex((each) => each.getName() === type.getText())
  return reference.getTypeArguments()[index]
}

function withoutComments(text: string): string {
  return text.replace(/\/\*.*?\*\//gs, '')
}

/**
 * Resolves `(typeof NAMES)[keyof typeof NAMES]` or `(typeof NAMES)['one' | 'two']` to the source text of its values.
 * `NAMES` is a constant object that is not exported.
 */
export function constantValues(node: Node, api: PublicApi): readonly string[] | undefined {
  if (!Node.isIndexedAccessTypeNode(node)) return undefined
  const query = node.getObjectTypeNode()
  const constant = /^\(typeof (\w+)\)$/.exec(query.getText())?.[1]
  const declaration = constant && api.find(node.getSourceFile(), constant)
  if (!declaration || !Node.isVariableDeclaration(declaration)) return undefined
  const initializer = declaration.getInitializer()
  const values = Node.isAsExpression(initializer) ? initializer.getExpression() : initializer
  if (!Node.isObjectLiteralExpression(values)) return undefined
  const keys = node.getIndexTypeNode().getText()
  return values
    .getProperties()
    .filter(Node.isPropertyAssignment)
    .filter((property) => keys.startsWith('keyof') || keys.includes(`'${property.getName()}'`))
    .map((property) => property.getInitializerOrThrow().getText())
}

/** The code block at the top of an export's docs. Undefined if the member list says it all. */
export function signature(
  name: string,
  declaration: Declaration,
  text: TypeText,
  hasMembers: boolean,
): string | undefined {
  if (Node.isFunctionDeclaration(declaration)) {
    const overloads = declaration.getOverloads()
    return (overloads.length > 0 ? overloads : [declaration])
      .map((overload) => `function ${name}${text.call(overload)}`)
      .join('\n')
  }
  if (Node.isVariableDeclaration(declaration))
    return `declare const ${name}: ${text.of(declaration.getTypeNodeOrThrow())}`
  const parameters = declaration.getTypeParameters().map((parameter) => text.of(parameter))
  const head = `${name}${parameters.length === 0 ? '' : `<${parameters.join(', ')}>`}`
  if (hasMembers) return parameters.length === 0 ? undefined : `interface ${head}`
  if (!Node.isTypeAliasDeclaration(declaration)) return undefined
  const type = text.of(declaration.getTypeNodeOrThrow())
  // The type is built from one that users cannot import.
  return type.startsWith(UNNAMED) ? undefined : `type ${head} = ${type}`
}
