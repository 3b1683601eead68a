import { Node } from 'ts-morph'
import type { Declaration } from './declarations.js'
import { type DocComment, docComment } from './doc-comment.js'
import type { EntryPoint, PublicName } from './entry-point.js'
import type { PublicApi } from './public-api.js'
import { type Member, memberName, type Shape, shapeOf } from './shape.js'
import { signature, TypeText, UNNAMED } from './type-text.js'

/** The page of an entry point, and the names on it that have no docstring. */
export class Page {
  readonly markdown: string
  readonly undocumented: string[] = []
  readonly #api: PublicApi
  readonly #links: LinkedTypes
  /** Maps each class member to the first export that documents it, so that inherited members are not repeated. */
  readonly #inherited = new Map<Member, string>()
  /** The declaration being documented, which should not link to itself. */
  #subject: Declaration | undefined

  constructor({ name, page, about, sections }: EntryPoint, api: PublicApi) {
    this.#api = api
    this.#links = new LinkedTypes(api, page)
    const paragraphs = sections.flatMap(({ title, names }) => [
      `## ${title}`,
      ...names.flatMap((each) => this.#export(each)),
    ])
    this.markdown = [`# ${name}`, about, ...paragraphs].join('\n\n')
  }

  #export({ name, declaration, isType }: PublicName): string[] {
    const shape = shapeOf(declaration, this.#api)
    const types = new TypeText(this.#api)
    const code = signature(name, declaration, types, shape !== undefined)
    types.named.delete(declaration)
    this.#subject = declaration
    const { text, facts, examples } = this.#doc(declaration, name)
    return [
      `### ${name}`,
      // A signature is not a program. The tests compile only the blocks that are marked `ts`.
      code === undefined ? '' : `\`\`\`typescript\n${code}\n\`\`\``,
      text,
      ...examples,
      facts.join('\\\n'),
      types.named.size === 0 ? '' : `See ${this.#links.list(types.named)}.`,
      ...(shape === undefined ? [] : this.#shape(isType ? withoutConstructor(shape) : shape, name)),
    ].filter((paragraph) => paragraph !== '')
  }

  #shape({ bases, members, choices }: Shape, owner: string): string[] {
    const repeated = members.filter((member) => (this.#inherited.get(member) ?? owner) !== owner)
    const described = members.filter((member) => !repeated.includes(member))
    const extended = bases.map((base) => this.#links.type(base)).filter((type) => !type.includes(UNNAMED))
    return [
      extended.length === 0 ? '' : `Extends ${extended.join(' and ')}.`,
      described.map((member) => this.#member(member, owner)).join('\n'),
      this.#repeated(repeated),
      ...choices.flatMap((shapes) => [
        `${bases.length + members.length === 0 ? 'One' : 'And one'} of:`,
        shapes.map((shape) => this.#choice(shape, owner)).join('\n'),
      ]),
    ].filter((paragraph) => paragraph !== '')
  }

  #repeated(members: readonly Member[]): string {
    const [first] = members
    const owner = first && this.#inherited.get(first)
    if (owner === undefined) return ''
    return `As in [${owner}](#${owner.toLowerCase()}): ${members.map((each) => `\`${memberName(each)}\``).join(', ')}.`
  }

  /** Formats one alternative of a union. Its first member identifies it, and the others are nested below. */
  #choice({ members: [first, ...members], ...rest }: Shape, owner: string): string {
    if (first === undefined) return '- nothing more'
    return this.#member(first, owner, this.#shape({ ...rest, members }, owner))
  }

  #member(member: Member, owner: string, more: readonly string[] = []): string {
    if (Node.isClassDeclaration(member.getParent())) this.#inherited.set(member, owner)
    const types = new TypeText(this.#api)
    const code = types.member(member, owner)
    if (this.#subject !== undefined) types.named.delete(this.#subject)
    const name = `${owner}.${memberName(member)}`
    const { text, facts, examples } = this.#doc(member, name)
    const lines = [this.#links.code(code, types.named), text, ...facts].filter((line) => line !== '')
    const inner = types.unexportedClass ?? writtenOut(member)
    const shape = inner && shapeOf(inner, this.#api)
    const nested = shape === undefined ? more : [...this.#shape(withoutConstructor(shape), name), ...more]
    return `- ${[lines.join('\\\n'), ...examples, ...nested].join('\n').replaceAll(/\n(?=.)/g, '\n  ')}`
  }

  #doc(node: Node, name: string): DocComment {
    const doc = docComment(node)
    // A constructor is documented with its class.
    if (doc.text === '' && !Node.isConstructorDeclaration(node)) this.undocumented.push(name)
    return doc
  }
}

/** For objects that users receive but never construct. */
function withoutConstructor(shape: Shape): Shape {
  return { ...shape, members: shape.members.filter((member) => !Node.isConstructorDeclaration(member)) }
}

/** The inline object type of a property, or of its array's entries. */
function writtenOut(member: Member): Node | undefined {
  let type: Node | undefined = Node.isPropertySignature(member) ? member.getTypeNode() : undefined
  if (Node.isTypeOperatorTypeNode(type)) type = type.getTypeNode()
  if (Node.isArrayTypeNode(type)) type = type.getElementTypeNode()
  return Node.isTypeLiteral(type) ? type : undefined
}

/** Formats types as Markdown code, with links to the documentation of the exported types in them. */
export class LinkedTypes {
  readonly #api: PublicApi
  readonly #page: string

  constructor(api: PublicApi, page: string) {
    this.#api = api
    this.#page = page
  }

  type(node: Node): string {
    const types = new TypeText(this.#api)
    return this.code(types.of(node), types.named)
  }

  /** The code itself is the link if it names one exported type. With several, the links follow it. */
  code(code: string, named: ReadonlySet<Declaration>): string {
    const [only] = named
    const span = code.includes('`') ? `\`\` ${code} \`\`` : `\`${code}\``
    if (only === undefined) return span
    return named.size === 1 ? `[${span}](${this.#target(only)})` : `${span} (${this.list(named)})`
  }

  list(named: ReadonlySet<Declaration>): string {
    return [...named].map((each) => `[${each.getName()}](${this.#target(each)})`).join(', ')
  }

  #target(declaration: Declaration): string {
    const { page, anchor } = this.#api.placeOf(declaration)
    return `${page === this.#page ? '' : page}#${anchor}`
  }
}
