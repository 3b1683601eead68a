import { readFileSync } from 'node:fs'
import { shellLines } from './shell.js'

/** A heading of a page, with the text up to the next heading. */
export interface Section {
  readonly heading: string
  /** The second-level heading above this section, or the section's heading if it is on that level. */
  readonly chapter: string
  readonly text: string
  /** The `outbox` and `aws` commands in its inline code and shell blocks, without comments. */
  readonly commands: readonly string[]
}

const BLOCK = /^ *```(\w*)\n([\s\S]*?)^ *```$/gm
const INLINE = /`([^`\n]+)`/g
const COMMAND = /^(outbox|aws) /
/** A bare name such as `outbox status` only mentions a command, so the tests don't run it. */
const MENTION = /^outbox [a-z]+$/

/** The sections of docs/operations.md, in order. */
export function readRunbook(): readonly Section[] {
  return readSections('operations.md')
}

/** The sections of the other pages that have procedures for operators. */
export function readOtherProcedures(): readonly Section[] {
  return ['restore.md', 'multi-region.md', 'scaling.md'].flatMap((name) => readSections(name))
}

/** Whether the section is about one alarm, whose name is its heading. */
export function isAlarmSection({ heading, chapter }: Section): boolean {
  return chapter.startsWith('Alarms of ') && heading !== chapter
}

/** @param name a page in docs/ */
export function readSections(name: string): readonly Section[] {
  const page = readFileSync(new URL(`../../../docs/${name}`, import.meta.url), 'utf8')
  let chapter = ''
  return page
    .split(/^(?=###? )/m)
    .slice(1)
    .map((text) => {
      const [first = ''] = text.split('\n', 1)
      const heading = first.replace(/^#+ /, '')
      if (first.startsWith('## ')) chapter = heading
      return { heading, chapter, text, commands: commandsOf(text) }
    })
}

export function commandsOf(text: string): string[] {
  const blocks = [...text.matchAll(BLOCK)].filter(([, language]) => language === 'sh')
  const inBlocks = blocks.flatMap(([, , code = '']) => shellLines(code))
  const inline = [...text.replace(BLOCK, '').matchAll(INLINE)].map(([, code = '']) => code)
  const commands = [...inline.filter((code) => !MENTION.test(code)), ...inBlocks]
  return [...new Set(commands.filter((command) => COMMAND.test(command)))]
}
