import { type JSDoc, type JSDocTag, Node } from 'ts-morph'

export interface DocComment {
  /** Markdown. Empty if the comment has only tags. */
  readonly text: string
  /** One sentence for each parameter, result, error and default. */
  readonly facts: readonly string[]
  /** Markdown blocks of code. */
  readonly examples: readonly string[]
}

/** Overloads that each have a comment are described one after the other. */
export function docComment(node: Node): DocComment {
  const comments = docsOf(node).map(commentOf)
  const examples = comments.flatMap((comment) => comment.examples)
  const { text = '', facts = [] } = comments.pop() ?? {}
  const earlier = comments.flatMap((comment) => [comment.text, comment.facts.join('\\\n')])
  return { text: [...earlier, text].filter((paragraph) => paragraph !== '').join('\n\n'), facts, examples }
}

/** Whether the declaration's comment has the tag `@internal`. */
export function isInternal(node: Node): boolean {
  return (
    Node.isJSDocable(node) &&
    node.getJsDocs().some((doc) => doc.getTags().some((tag) => tag.getTagName() === 'internal'))
  )
}

function commentOf(doc: JSDoc): DocComment {
  const tags = doc.getTags()
  const of = (name: string): string[] =>
    tags.filter((tag) => tag.getTagName() === name).map((tag) => textOf(tag))
  return {
    text: textOf(doc),
    examples: of('example'),
    facts: [
      ...of('experimental').map(() => '**Experimental**'),
      ...tags.filter(Node.isJSDocParameterTag).map((tag) => `\`${tag.getName()}\`: ${textOf(tag)}`),
      ...of('returns').map((text) => `Returns ${text}`),
      ...of('throws').map((text) => `Throws ${text}`),
      ...of('default').map((text) => `Default: ${behaviour(text)}`),
    ].map((fact) => (/[.!?)>]$/.test(fact) ? fact : `${fact}.`)),
  }
}

/** The last doc comment above the node, or above each of its overloads. */
function docsOf(node: Node): JSDoc[] {
  const overloads: Node[] =
    Node.isFunctionDeclaration(node) || Node.isMethodDeclaration(node) ? node.getOverloads() : []
  const documented = Node.isVariableDeclaration(node) ? node.getVariableStatement() : node
  return (overloads.length > 0 ? overloads : [documented]).flatMap((each) =>
    Node.isJSDocable(each) ? each.getJsDocs().slice(-1) : [],
  )
}

function textOf(comment: JSDoc | JSDocTag): string {
  return (comment.getCommentText()?.trim() ?? '')
    .replace(/\bdocs\/([\w/-]+\.md(?:#[\w-]+)?)/g, '[$&](../$1)')
    .replace(BARE_ADDRESS, '<$&>')
}

/** A bare URL would swallow the `\` of a line break. */
const BARE_ADDRESS = /(?<![(<`])https:\/\/[^\s)>`]*[^\s)>`.,;:]/g

function behaviour(text: string): string {
  return text.startsWith('- ') ? text.slice(2) : `\`${text}\``
}
