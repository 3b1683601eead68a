import { type JSDoc, type JSDocTag, Node } from 'ts-morph'

export interface DocComment {
  /** Markdown. Empty if the comment has only tags. */
  readonly text: string
  /** One sentence for each parameter, result, error and default. */
  readonly facts: readonly string[]
}

export function docComment(node: Node): DocComment {
  const doc = docOf(node)
  if (doc === undefined) return { text: '', facts: [] }
  const tags = doc.getTags()
  const of = (name: string): string[] =>
    tags.filter((tag) => tag.getTagName() === name).map((tag) => textOf(tag))
  return {
    text: textOf(doc),
    facts: [
      ...of('experimental').map(() => '**Experimental**'),
      ...tags.filter(Node.isJSDocParameterTag).map((tag) => `\`${tag.getName()}\`: ${textOf(tag)}`),
      ...of('returns').map((text) => `Returns ${text}`),
      ...of('throws').map((text) => `Throws ${text}`),
      ...of('default').map((text) => `Default: ${behaviour(text)}`),
    ].map((fact) => (/[.!?)>]$/.test(fact) ? fact : `${fact}.`)),
  }
}

/** The last doc comment above the node, or above its first overload. */
function docOf(node: Node): JSDoc | undefined {
  if (Node.isVariableDeclaration(node)) return node.getVariableStatement()?.getJsDocs().at(-1)
  if (Node.isFunctionDeclaration(node) || Node.isMethodDeclaration(node))
    return (node.getOverloads()[0] ?? node).getJsDocs().at(-1)
  return Node.isJSDocable(node) ? node.getJsDocs().at(-1) : undefined
}

function textOf(comment: JSDoc | JSDocTag): string {
  return (comment.getCommentText()?.trim() ?? '')
    .replace(/\bdocs\/([\w-]+\.md)\b/g, '[$&](../$1)')
    .replace(BARE_ADDRESS, '<$&>')
}

/** A bare URL would swallow the `\` of a line break. */
const BARE_ADDRESS = /(?<![(<`])https:\/\/[^\s)>`]*[^\s)>`.,;:]/g

function behaviour(text: string): string {
  return text.startsWith('- ') ? text.slice(2) : `\`${text}\``
}
