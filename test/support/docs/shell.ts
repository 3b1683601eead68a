import { codeBlocks } from './pages.js'

export interface ShellCommand {
  /** The line at which its block begins, counted from 1. */
  readonly line: number
  readonly command: string
  /** The output that a `console` block shows below the command. */
  readonly shown?: string
}

/** Lists the commands in a page's `sh` and `console` blocks, in order. */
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

/** Splits a shell block into commands. It joins continued lines and removes comments. */
export function shellLines(code: string): string[] {
  return code
    .replace(/\\\n\s*/g, '')
    .split('\n')
    .map((line) => line.replace(/(^|\s+)# .*$/, '').trim())
    .filter((line) => line !== '')
}

/**
 * Splits a command into arguments, and removes their quotes.
 * @throws Error if the command needs a real shell, as redirections, substitutions and pipes do
 */
export function shellWords(line: string): string[] {
  const words = line.match(/(?:'[^']*'|"[^"]*"|[^\s'"])+/g) ?? []
  return words.map((word) => {
    const bare = word.replace(/'[^']*'|"[^"]*"/g, '')
    if (/[|<>$`;&*()]/.test(bare)) throw new Error(`Expected only words and quotes, got ${word}`)
    return word.replace(/'([^']*)'|"([^"]*)"/g, (_, single, double) => single ?? double)
  })
}
