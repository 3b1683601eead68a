/**
 * A JSON value that still knows its source text, so that a part of a document can be passed on byte for byte:
 * `1.0`, `1e2`, `\u00e9`, the order of keys and the white space all survive.
 */
export type JsonNode =
  | JsonObject
  | { readonly kind: 'array'; readonly text: string; readonly elements: readonly JsonNode[] }
  | { readonly kind: 'string'; readonly text: string; readonly value: string }
  | { readonly kind: 'number'; readonly text: string }
  | { readonly kind: 'literal'; readonly text: 'true' | 'false' | 'null' }

export interface JsonObject {
  readonly kind: 'object'
  readonly text: string
  readonly members: ReadonlyMap<string, JsonNode>
  /** The members in the order of the text, including repeated keys. */
  readonly entries: readonly JsonEntry[]
}

type JsonEntry = readonly [key: string, value: JsonNode]

const TOKEN = /[{}[\],:]|"(?:[^"\\]+|\\.)*"|[^\s{}[\],:"]+/gs

export interface JsonToken {
  readonly text: string
  /** Where it begins in the document. */
  readonly index: number
}

/** The tokens of a text that is known to be valid JSON. */
export function* jsonTokens(text: string): Generator<JsonToken> {
  for (const match of text.matchAll(TOKEN)) yield { text: match[0], index: match.index }
}

/** Removes the white space outside strings from a text that is known to be valid JSON. */
export function compactJson(text: string): string {
  return (text.match(TOKEN) ?? []).join('')
}

interface OpenContainer {
  readonly start: number
  readonly members: JsonEntry[] | undefined
  readonly elements: JsonNode[]
  key: string | undefined
}

/**
 * Parses JSON into a tree that keeps the source text of each value. It is iterative, so it handles any depth of
 * nesting. If a key is repeated, the last one wins in `members`, as in `JSON.parse`.
 * @throws SyntaxError when the text is not valid JSON
 */
export function scanJson(text: string): JsonNode {
  // Let JSON.parse validate the text. The scan below assumes that it is valid.
  JSON.parse(text)
  const open: OpenContainer[] = []
  let root: JsonNode | undefined
  const place = (node: JsonNode): void => {
    const parent = open.at(-1)
    if (parent === undefined) root = node
    else if (parent.members === undefined) parent.elements.push(node)
    else if (parent.key !== undefined) {
      parent.members.push([parent.key, node])
      parent.key = undefined
    }
  }
  for (const { text: token, index } of jsonTokens(text)) {
    const parent = open.at(-1)
    if (token === '{') open.push({ start: index, members: [], elements: [], key: undefined })
    else if (token === '[') open.push({ start: index, members: undefined, elements: [], key: undefined })
    else if (token === '}' || token === ']') {
      open.pop()
      if (parent !== undefined) place(close(parent, text.slice(parent.start, index + 1)))
    } else if (token !== ',' && token !== ':') {
      if (token.startsWith('"') && parent?.members !== undefined && parent.key === undefined) {
        parent.key = JSON.parse(token)
      } else place(leaf(token))
    }
  }
  if (root === undefined) throw new SyntaxError('Unexpected end of JSON input')
  return root
}

function close(container: OpenContainer, text: string): JsonNode {
  if (container.members === undefined) return { kind: 'array', text, elements: container.elements }
  return { kind: 'object', text, members: new Map(container.members), entries: container.members }
}

function leaf(token: string): JsonNode {
  if (token.startsWith('"')) return { kind: 'string', text: token, value: JSON.parse(token) }
  if (token === 'true' || token === 'false' || token === 'null') return { kind: 'literal', text: token }
  return { kind: 'number', text: token }
}

type Step = { readonly key: string } | { readonly index: number } | { readonly every: true }

/** A compiled path. */
export interface JsonPath {
  /** The value that the path names, `undefined` when there is none. A wildcard gives an array of all it finds. */
  readonly find: (root: JsonNode) => JsonNode | undefined
}

const STEP = /\.(?<key>[\w\-/]+)|\.(?<everyMember>\*)|\[(?<index>\d+)\]|\[(?<everyElement>\*)\]/y

/**
 * Compiles a path of the subset that EventBridge documents: dot notation with letters, digits, `-`, `_` and `/`,
 * array indices, wildcards. No bracket notation for keys, no filters.
 * https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-transform-target-input.html
 * @returns `undefined` when the text is not such a path
 */
export function compileJsonPath(path: string): JsonPath | undefined {
  if (!path.startsWith('$')) return undefined
  const steps: Step[] = []
  let position = 1
  while (position < path.length) {
    STEP.lastIndex = position
    const match = STEP.exec(path)
    if (match === null) return undefined
    position = STEP.lastIndex
    const { key, index } = match.groups ?? {}
    if (key !== undefined) steps.push({ key })
    else if (index !== undefined) steps.push({ index: Number(index) })
    else steps.push({ every: true })
  }
  const wild = steps.some((step) => 'every' in step)
  return {
    find: (root) => {
      let nodes: readonly JsonNode[] = [root]
      for (const step of steps) nodes = nodes.flatMap((node) => follow(node, step))
      return wild ? arrayOf(nodes) : nodes[0]
    },
  }
}

function follow(node: JsonNode, step: Step): readonly JsonNode[] {
  if ('every' in step) {
    if (node.kind === 'array') return node.elements
    return node.kind === 'object' ? [...node.members.values()] : []
  }
  let found: JsonNode | undefined
  if ('key' in step) found = node.kind === 'object' ? node.members.get(step.key) : undefined
  else found = node.kind === 'array' ? node.elements[step.index] : undefined
  return found === undefined ? [] : [found]
}

function arrayOf(elements: readonly JsonNode[]): JsonNode | undefined {
  if (elements.length === 0) return undefined
  return { kind: 'array', text: `[${elements.map((element) => element.text).join(',')}]`, elements }
}
