import { describe, expect, it } from 'vitest'
import { normaliseRows } from '../../../scripts/record-release/normalise.js'
import { recordRows } from '../../../scripts/record-release/record-rows.js'
import { recorded } from '../../support/earlier-releases.js'

describe('normaliseRows', () => {
  const rows = recorded('0.1.0', 'rows.json')

  it('makes two recordings of the same code equal', async () => {
    expect(normaliseRows(await recordRows())).toBe(normaliseRows(await recordRows()))
  })

  it.each([
    ["an attribute's name", '"obSource"', '"obOrigin"'],
    ["an attribute's value", '"PUBLISHED"', '"SENT"'],
    ["a time's format", /(obTime[^.]+)\.\d{3}Z/, '$1Z'],
    ['the time at which a row is due', /(obDue\D+)2026/, '$12027'],
    ['the time at which a row expires', /"N": "17(\d{8})"/, '"N": "18$1"'],
    ['the ID that a field refers to', /(correlationId\W+)0/, '$1f'],
  ])('keeps a change of %s', (_, before, after) => {
    expect(normaliseRows(rows.replace(before, after))).not.toBe(normaliseRows(rows))
  })
})
