import { readFileSync } from 'node:fs'
import { expect } from 'vitest'
import type { Finding } from '../../cli/commands/doctor/check.js'
import type { EraseDocument } from '../../cli/commands/erase/report-json.js'
import type { ConsumerOutcome } from '../../cli/commands/history/history.js'
import type { Status } from '../../cli/commands/status/status.js'

/** A table whose first heading is a command with `--json`. */
const TABLE = /^\| `(.+) --json` +\| fields +\|\n.*\n((?:\|.*\n)+)/gm
const DOCUMENT = 'the document'

/** The fields that the docs may mark with `?`. A run need not have them, so the compiler checks their names. */
const OPTIONAL: Readonly<Record<string, readonly string[]>> = {
  erase: ['otherConsumers'] satisfies (keyof EraseDocument)[],
  status: [
    'customBus',
    'leftBehind',
    'notSearched',
    'foreignConsumers',
    'overdueAge',
  ] satisfies (keyof Status)[],
  doctor: ['mend', 'isWarning', 'leftover'] satisfies (keyof Finding)[],
  history: ['isIgnored'] satisfies (keyof ConsumerOutcome)[],
}

/** The fields that docs/cli-json.md lists, by command and then by place, such as `events[].consumers[]`. */
export const LISTED_FIELDS: ReadonlyMap<string, ReadonlyMap<string, readonly string[]>> = new Map(
  [...readFileSync('docs/cli-json.md', 'utf8').matchAll(TABLE)].map(([, command = '', rows = '']) => [
    command,
    fieldsByPlace(rows),
  ]),
)

function fieldsByPlace(rows: string): Map<string, string[]> {
  const places = new Map<string, string[]>()
  let place = DOCUMENT
  for (const row of rows.trimEnd().split('\n')) {
    const [, first = '', fields = ''] = row.replaceAll('`', '').split(/ *\| */)
    // A row with an empty first cell continues the one above.
    place = first || place
    places.set(place, [...(places.get(place) ?? []), ...fields.split(', ')])
  }
  return places
}

/** Expects a command's real document to have the fields that the docs list, and no others. */
export function expectListedFields(command: string, document: object): void {
  const places = LISTED_FIELDS.get(command)
  if (places === undefined) throw new Error(`docs/cli-json.md has no table for \`${command} --json\``)
  const optional = OPTIONAL[command] ?? []
  const marked = [...places.values()].flat().filter((field) => field.endsWith('?'))
  expect(marked, command).toEqual(optional.map((field) => `${field}?`))
  for (const [place, listed] of places) {
    // The docs describe `dryRun` once, for all commands.
    const mayLack = [
      'dryRun',
      ...listed.filter((field) => field.endsWith('?')).map((field) => field.slice(0, -1)),
    ]
    const required = listed.filter((field) => !field.endsWith('?')).toSorted()
    const objects = objectsAt(document, place)
    expect(objects, `${command} has nothing in ${place}`).not.toEqual([])
    for (const one of objects) {
      const real = Object.keys(one).filter((field) => !mayLack.includes(field))
      expect(real.toSorted(), `${command}: ${place}`).toEqual(required)
    }
  }
}

function objectsAt(document: object, place: string): object[] {
  const lists = place === DOCUMENT ? [] : place.replaceAll('[]', '').split('.')
  return lists.reduce((objects, list) => objects.flatMap((one) => Reflect.get(one, list) ?? []), [document])
}
