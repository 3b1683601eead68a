import { options } from 'preact'
import { printableLines } from '../../commands/text.js'

/**
 * Makes every text and tooltip of the page show invisible characters as escapes, as the command does. Otherwise a
 * U+202E in an ID would reverse the text after it. The data itself stays as it is, so a search still finds it.
 */
export function escapeInvisibleCharacters(): void {
  const next = options.vnode
  options.vnode = (node) => {
    const props: { children?: unknown; title?: unknown } = node.props
    if (typeof node.type === 'string')
      for (const name of ['children', 'title'] as const) if (name in props) props[name] = escaped(props[name])
    next?.(node)
  }
}

function escaped(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(escaped)
  return typeof value === 'string' ? printableLines(value) : value
}
