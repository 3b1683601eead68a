import { readFileSync } from 'node:fs'

interface AthenaTable {
  /** The type of each column. Athena's column names are lower case. */
  readonly columns: ReadonlyMap<string, string>
  /** Returns the S3 location of a partition. */
  readonly partition: (bucket: string, outbox: string, date: string, hour: string) => string
}

/** Reads the `CREATE EXTERNAL TABLE` statement in docs/archive.md. */
function documentedTable(): AthenaTable {
  const page = readFileSync(new URL('../../docs/archive.md', import.meta.url), 'utf8')
  const [, list = ''] = /CREATE EXTERNAL TABLE \w+ \(\n([\s\S]*?)\n\)/.exec(page) ?? []
  const [, template = ''] = /'storage\.location\.template' = '([^']+)'/.exec(page) ?? []
  return {
    columns: new Map(
      list.split('\n').map((line) => {
        const [name = '', type = ''] = line.trim().replace(/,$/, '').split(' ')
        return [name, type]
      }),
    ),
    partition: (bucket, outbox, date, hour) =>
      template
        .replace('<bucket>', bucket)
        .replace('<outbox name>', outbox)
        .replace('$' + '{date}', date)
        .replace('$' + '{hour}', hour),
  }
}
