import { expect, it } from 'vitest'
import { recordRows } from '../../../scripts/record-release/record-rows.js'
import type { RecordedRows } from '../../../scripts/record-release/recorded-rows.js'
import { recordedReleases } from '../../support/earlier-releases.js'

/** Returns the attribute names of the rows, notices and archive lines, without their IDs and times. */
function layoutOf({ region, source, tables }: RecordedRows): unknown {
  return {
    region,
    source,
    tables: tables.map(({ rows, ...table }) => ({
      ...table,
      rows: rows.map(({ state, form, item, notices, archivedLine }) => ({
        row: `${state} ${form}`,
        item: Object.entries(item).map(([name, value]) => `${name} ${Object.keys(value)}`),
        status: item['obStatus']?.S,
        shard: item['obShard']?.S,
        detail: membersOf(item['obDetail']?.S),
        notices: notices.map(membersOf),
        archivedLine: membersOf(archivedLine),
      })),
    })),
  }
}

/** The paths of all members of a JSON text, in order. */
function membersOf(text: string | undefined): readonly string[] {
  const paths: string[] = []
  const visit = (value: unknown, path: string): void => {
    if (typeof value !== 'object' || value === null) return
    for (const [name, member] of Object.entries(value)) {
      paths.push(`${path}.${name}`)
      visit(member, `${path}.${name}`)
    }
  }
  if (text !== undefined) visit(JSON.parse(text), '')
  return paths
}

// A different layout is a new format: see docs/reference/data-model.md.
it("today's rows, notices and archive lines have the layout of the newest release", async () => {
  const present: RecordedRows = JSON.parse(await recordRows())
  expect(layoutOf(present)).toEqual(recordedReleases().map(layoutOf).at(-1))
})
