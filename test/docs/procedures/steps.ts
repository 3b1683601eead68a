import { readFileSync } from 'node:fs'

/** The text below a heading, up to the next one. */
export function sectionOf(page: string, heading: string): string {
  const sections = readFileSync(page, 'utf8').split(/^#+ /m)
  return sections.find((text) => text.startsWith(`${heading}\n`)) ?? ''
}

/** The numbered steps, or the whole section if it has none. */
export function stepsOf(section: string): string[] {
  return section.match(/^( *)\d+\. .*\n(?:(?:\1 +.*)?\n)*/gm) ?? [section]
}
