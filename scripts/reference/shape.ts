import { type ClassMemberTypes, Node, Scope, type TypeElementTypes } from 'ts-morph'
import { isInternal } from './doc-comment.js'
import type { PublicApi } from './public-api.js'

export type Member = TypeElementTypes | ClassMemberTypes

/** An object type: its own members, its base types that are documented elsewhere, and its union alternatives. */
export interface Shape {
  readonly bases: readonly Node[]
  readonly members: readonly Member[]
  readonly choices: readonly (readonly Shape[])[]
}

const UTILITIES = new Set(['Omit', 'Pick', 'Partial', 'Readonly', 'Required'])

/** Undefined unless the type lists its members. String unions, functions and mapped types don't. */
export function shapeOf(node: Node, api: PublicApi): Shape | undefined {
  if (Node.isInterfaceDeclaration(node))
    return merge([shape(node.getMembers()), ...node.getExtends().map((base) => baseShape(base, api))])
  if (Node.isClassDeclaration(node)) {
    const base = node.getExtends()
    const own = shape(
      node
        .getMembers()

        .toSorted((a, b) => rank(a) - rank(b)),
    )
    return merge(base === undefined ? [own] : [own, baseShape(base, api)])
  }
  if (Node.isTypeAliasDeclaration(node)) return shapeOf(node.getTypeNodeOrThrow(), api)
  if (Node.isTypeLiteral(node)) return shape(node.getMembers())
  if (Node.isParenthesizedTypeNode(node)) return shapeOf(node.getTypeNode(), api)
  if (Node.isIntersectionTypeNode(node)) return merge(node.getTypeNodes().map((part) => baseShape(part, api)))
  if (Node.isUnionTypeNode(node)) {
    const choices = node.getTypeNodes().map((part) => shapeOf(part, api))
    return choices.every((choice) => choice !== undefined) ? { ...shape([]), choices: [choices] } : undefined
  }
  return unexportedShape(node, api)
}

/** The members of an unexported type are documented under each type that is built from it. */
function unexportedShape(node: Node, api: PublicApi): Shape | undefined {
  if (!Node.isTypeReference(node) && !Node.isExpressionWithTypeArguments(node)) return undefined
  const declaration = api.declarationOf(node)
  if (declaration !== undefined) return api.isPublic(declaration) ? undefined : shapeOf(declaration, api)
  const utility = Node.isTypeReference(node) ? node.getTypeName().getText() : node.getExpression().getText()
  const [object, keys] = node.getTypeArguments()
  const whole = object !== undefined && UTILITIES.has(utility) ? unexportedShape(object, api) : undefined
  if (whole === undefined || keys === undefined) return whole
  const names = new Set([...keys.getText().matchAll(/'(.+?)'/g)].map(([, name]) => name))
  const isPick = utility === 'Pick'
  return { ...whole, members: whole.members.filter((member) => names.has(memberName(member)) === isPick) }
}

function baseShape(node: Node, api: PublicApi): Shape {
  const base = Node.isParenthesizedTypeNode(node) ? node.getTypeNode() : node
  return shapeOf(base, api) ?? { ...shape([]), bases: [base] }
}

export function memberName(member: Member): string {
  if (Node.isIndexSignatureDeclaration(member)) return `[${member.getKeyName()}]`
  return 'getName' in member ? member.getName() : 'constructor'
}

function shape(members: readonly Member[]): Shape {
  return { bases: [], members: members.filter(isPublic), choices: [] }
}

/** Constructors and static members come first. */
function rank(member: ClassMemberTypes): number {
  if (Node.isConstructorDeclaration(member)) return 0
  return 'isStatic' in member && member.isStatic() ? 1 : 2
}

function isPublic(member: Member): boolean {
  // An `@internal` member is meant for this package only, although TypeScript lets anyone call it.
  if (memberName(member).startsWith('#') || isInternal(member)) return false
  // A property that can have no value only excludes a member of another type, so it is not documented.
  if (Node.isPropertySignature(member) && /^(never|undefined)$/.test(member.getTypeNode()?.getText() ?? ''))
    return false
  return !('getScope' in member) || member.getScope() === Scope.Public
}

/** If members share a name, the first one wins, just as a subtype's members hide those of its base. */
function merge(shapes: readonly Shape[]): Shape {
  const members = new Map<string, Member[]>()
  for (const { members: own } of shapes)
    for (const name of own.map(memberName))
      if (!members.has(name))
        members.set(
          name,
          own.filter((member) => memberName(member) === name),
        )
  return {
    bases: shapes.flatMap(({ bases }) => bases),
    members: [...members.values()].flat(),
    choices: shapes.flatMap(({ choices }) => choices),
  }
}
