import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { costTables, markdown } from '../../bench/money/tables.js'
import { recordedCounts } from '../../bench/units/counts.js'

const page = readFileSync('docs/cost.md', 'utf8')
const methods = ['bench/README.md', 'bench/money/README.md'].map((path) => readFileSync(path, 'utf8'))
const counts = recordedCounts()

/** The cells of each table, without the line under its header. */
function tablesIn(text: string): string[][][] {
  return (text.match(/(?:^\|.*\n?)+/gm) ?? []).map((table) =>
    table
      .trim()
      .split('\n')
      .toSpliced(1, 1)
      .map((line) =>
        line
          .split('|')
          .slice(1, -1)
          .map((cell) => cell.trim()),
      ),
  )
}

/** Two runs of the benchmark differ a little, for example in the length of a log line. */
function isClose(shown: string, calculated: string): boolean {
  const [one = 0, other = 0] = [shown, calculated].map((cell) => Number.parseFloat(cell.replaceAll(',', '')))
  return Math.abs(one - other) <= Math.max(0.011, 0.01 * other)
}

describe('the cost page, with its method in bench/', () => {
  it.each(costTables(counts))('has the table $header.0 as `npm run bench -- money` prints it', (table) => {
    const [calculated = []] = tablesIn(markdown(table))
    const shown =
      [page, ...methods].flatMap(tablesIn).find(([header]) => header?.[0] === table.header[0]) ?? []
    const forgiven = shown.map((cells, row) =>
      cells.map((cell, column) => {
        const expected = calculated[row]?.[column] ?? ''
        return row > 0 && column > 0 && isClose(cell, expected) ? expected : cell
      }),
    )
    expect(forgiven).toEqual(calculated)
  })

  it('says how much data fits a row of 1 KB', () => {
    const bytes = Math.floor((1_024 - counts.outbox.rowOverheadBytes) / 10) * 10
    expect(page).toContain(`about ${bytes} bytes of data`)
  })
})
