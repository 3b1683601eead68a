import { readFileSync } from 'node:fs'

/** The lines under a heading of docs/reference/local-cloud-differences.md, without backticks. */
function section(heading: string): readonly string[] {
  const [, rest = ''] = readFileSync('docs/reference/local-cloud-differences.md', 'utf8').split(
    `\n## ${heading}\n`,
  )
  const [text = ''] = rest.split(/^## /m)
  return text.replaceAll('`', '').split('\n')
}

const splitList = (text: string): readonly string[] => text.split(',').map((item) => item.trim())

/** The operations that the page lists, by service. */
export function documentedOperations(): ReadonlyMap<string, readonly string[]> {
  return new Map(
    section('Operations').flatMap((line) => {
      const [, service, operations = ''] = /^- \[(\w+)\]\(\S+\): (.+)$/.exec(line) ?? []
      return service === undefined ? [] : [[service, splitList(operations)]]
    }),
  )
}

/** The properties that the page says have no effect, by resource type. */
export function documentedIgnoredProperties(): ReadonlyMap<string, readonly string[]> {
  const rows = section('Ignored properties').filter((line) => line.startsWith('| AWS::'))
  return new Map(
    rows.map((row) => {
      const [, type = '', properties = ''] = row.split('|')
      return [type.trim(), splitList(properties)]
    }),
  )
}
