import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { commandsPage } from '../../../scripts/reference/commands.js'

const page = await commandsPage()

describe('the pages about the commands', () => {
  it('have the flags that --help prints', () => {
    expect(page).toMatch(/^\| `--max-rcu <number>` \| read units/m)
    expect(page).toContain('\n## archive ls\n')
  })

  it('have every command in the first table of docs/cli.md, and no other', () => {
    const commands = new Set(page.match(/(?<=^outbox )\w+/gm))
    const cells = readFileSync('docs/cli.md', 'utf8').match(/(?<=^\| \[)`.+?`(?=\])/gm) ?? []
    expect(cells.flatMap((cell) => cell.match(/\w+/g) ?? []).toSorted()).toEqual([...commands].toSorted())
  })
})
