import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { codeBlocks } from '../support/docs/pages.js'
import { shellLines } from '../support/docs/shell.js'
import { runnerOf } from './runner-of.js'
import { findShown } from './shown-output.js'
import { Terminal } from './terminal.js'

/** What stays until ctrl-C. */
const STAYS = /^npx (outbox|tsx bin\/outbox\.ts) local\b/

/**
 * Does what a page says, as somebody does who has never seen the project: writes the files that it shows, types its
 * commands, and holds what is printed against what it shows.
 *
 * - A block after "… in `name`:" is that file.
 * - A `sh` block is typed; before that, "ctrl-C" in the text above ends what runs.
 * - What others run, and what only AWS can, is left out: `runner-of.ts`.
 * - A `text` block is all that these commands printed, or a part of what the one prints that runs on.
 *
 * @param folder where the commands are typed
 * @throws Error that names the line of the page
 */
export async function followPage(path: string, folder: string): Promise<void> {
  const follower = runnerOf(path, '')
  const first = new Terminal(folder)
  const second = new Terminal(folder)
  const names = new Map<string, string>()
  /** Of the last block of commands, unless they run on. */
  let printed: string | undefined

  const type = async (code: string): Promise<void> => {
    printed = ''
    for (const command of shellLines(code).filter((line) => runnerOf(path, line) === follower)) {
      const typed = [...names].reduce((text, [shown, real]) => text.replaceAll(shown, real), command)
      if (STAYS.test(typed)) {
        first.start(typed)
        second.folder = first.folder
        printed = undefined
      } else printed += await (first.isRunning ? second : first).run(typed)
    }
  }

  const compare = async (shown: string, isFirst: boolean): Promise<void> => {
    if (printed === undefined || isFirst)
      return first.waitFor((output) => findShown(shown, output, names, false))
    if (findShown(shown.trimEnd(), printed.trimEnd(), names, true) === undefined)
      throw new Error(`Expected the output that is shown, got\n${printed}`)
  }

  try {
    for (const { line, language, code, before, file } of codeBlocks(path)) {
      try {
        if (/ctrl-C/i.test(before)) await first.interrupt()
        if (file !== undefined) await writeFile(join(first.folder, file), code)
        else if (language === 'sh') await type(code)
        else if (language === 'text') await compare(code, before.includes('first terminal'))
        else if (language !== 'diff')
          throw new Error(`Expected a file, commands or their output, got ${language}`)
      } catch (cause) {
        throw new Error(`${path}:${line}: ${cause instanceof Error ? cause.message : cause}`, { cause })
      }
    }
  } finally {
    await first.interrupt()
    await second.interrupt()
  }
}
