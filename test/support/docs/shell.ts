import { codeBlocks } from './pages.js'

export interface ShellCommand {
  /** Of the page, from 1: where its block begins. */
  readonly line: number
  readonly command: string
  /** What it prints, where the page shows it: in a `console` block, below the command after `$`. */
  readonly shown?: string
}

/** What a page has people type, in order. */
export function shellCommands(path: string): readonly ShellCommand[] {
  return codeBlocks(path).flatMap(({ line, language, code }): ShellCommand[] => {
    if (language === 'sh') return shellLines(code).map((command) => ({ line, command }))
    if (language !== 'console') return []
    return code.split(/^\$ /m).flatMap((part) => {
      const [typed = '', ...shown] = part.split('\n')
      return shellLines(typed).map((command) => ({ line, command, shown: shown.join('\n') }))
    })
  })
}

/** The commands of a shell block, each on one line: continued lines joined, comments left out. */
export function shellLines(code: string): string[] {
  return code
    .replace(/\\\n\s*/g, '')
    .split('\n')
    .map((line) => line.replace(/(^|\s+)# .*$/, '').trim())
    .filter((line) => line !== '')
}

/**
 * What a shell makes of a line: words, of which single quotes hold together everything and double quotes everything but
 * escapes.
 * @throws for what a shell would treat in another way: redirections, substitutions, pipes
 */
export function shellWords(line: string): string[] {
  const words = line.match(/(?:'[^']*'|"[^"]*"|[^\s'"])+/g) ?? []
  return words.map((word) => {
    const bare = word.replace(/'[^']*'|"[^"]*"/g, '')
    if (/[|<>$`;&*()]/.test(bare)) throw new Error(`Expected no more than words and quotes, got ${word}`)
    return word.replace(/'([^']*)'|"([^"]*)"/g, (_, single, double) => single ?? double)
  })
}
