import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { codeBlocks } from '../support/docs/pages.js'
import { shellLines } from '../support/docs/shell.js'
import { findShown } from './shown-output.js'
import { Terminal } from './terminal.js'

/** Commands that keep running until Ctrl-C. */
const LONG_RUNNING = /^npx (outbox|tsx bin\/outbox\.ts) local\b/

/** npm 12 prints the command that it runs, and warns of the settings that it does not know. */
const NPM_REMARK = /^npm (notice run|warn Unknown \w+ config) .*\n/gm

/** `npm ci` is not needed, because the dependencies are installed. The other commands need an AWS account. */
const SKIPPED = /^npm ci$|^npx cdk (bootstrap|deploy|destroy)\b|^curl --aws-sigv4 /

/**
 * Follows a page as a new user would. It writes the page's files, runs its commands, and compares their output with the page.
 *
 * - A block after "… in `name`:" is written to that file.
 * - A `sh` block is run. If the text above it mentions Ctrl-C, the running command is stopped first.
 * - A `text` block is the whole output of the commands above it, or a part of the long-running command's output.
 *
 * @param folder where the commands run
 * @throws Error that names the page's line
 */
export async function followPage(path: string, folder: string): Promise<void> {
  const first = new Terminal(folder)
  const second = new Terminal(folder)
  const names = new Map<string, string>()
  /** The output of the last `sh` block, or undefined if its command is still running. */
  let printed: string | undefined

  const runBlock = async (code: string): Promise<void> => {
    printed = ''
    for (const command of shellLines(code).filter((line) => !SKIPPED.test(line))) {
      const typed = [...names].reduce((text, [shown, real]) => text.replaceAll(shown, real), command)
      if (LONG_RUNNING.test(typed)) {
        first.start(typed)
        second.folder = first.folder
        printed = undefined
      } else printed += (await (first.isRunning ? second : first).run(typed)).replaceAll(NPM_REMARK, '')
    }
  }

  const compare = async (shown: string, isFirstTerminal: boolean): Promise<void> => {
    if (printed === undefined || isFirstTerminal)
      return first.waitFor((output) => findShown(shown, output, names, false))
    if (findShown(shown.trimEnd(), printed.trimEnd(), names, true) === undefined)
      throw new Error(`Expected the output that is shown, got\n${printed}`)
  }

  try {
    for (const { line, language, code, before, file } of codeBlocks(path)) {
      try {
        if (/ctrl-C/i.test(before)) await first.interrupt()
        if (file !== undefined) await writeFile(join(first.folder, file), code)
        else if (language === 'sh') await runBlock(code)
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
