import { describe, expect, it, vi } from 'vitest'
import { aggregateArgument, countArgument } from '../../lib/cli/arguments.js'
import { withOutbox } from '../../lib/cli/aws/with-outbox.js'
import { overviewLines } from '../../lib/cli/local/overview.js'
import { oldEventsLine } from '../../lib/cli/redrive/report.js'
import { errorCodeOf } from '../../lib/cli/rows/row-summary.js'
import { confirmed, escapingTerminal } from '../../lib/cli/terminal.js'
import { ageText, jsonText, printable, textTable } from '../../lib/cli/text.js'
import { runCli } from '../support/cli/run-cli.js'

const DAY = 24 * 60 * 60_000

describe('texts of the operating commands', () => {
  it.each([
    [0, '0 s'],
    [59, '59 s'],
    [60, '1 min'],
    [3_599, '59 min'],
    [3_600, '1 h 0 min'],
    [90_000, '1 d 1 h'],
  ])('ageText formats %i seconds as %s', (seconds, text) => {
    expect(ageText(seconds)).toBe(text)
  })

  it('textTable escapes control characters', () => {
    expect(
      textTable(
        ['A', 'B'],
        [
          ['\u001b[31mred\n', 'x'],
          ['y', ''],
        ],
      ),
    ).toEqual(['A                    B', '\\u001b[31mred\\u000a  x', 'y'])
  })

  it('textTable handles more rows than a function call can have arguments', () => {
    const lines = textTable(['A'], Array(150_000).fill(['xyz']))
    expect(lines).toHaveLength(150_001)
    expect(lines.at(-1)).toBe('xyz')
  })

  it('jsonText escapes control characters without changing the value', () => {
    const value = { id: '\u001b]0;a\u0007 \u009d0;b\u009c \u007f \u2028', text: 'grüße 💬' }
    const text = jsonText(value)
    expect(text).not.toMatch(/[\p{Cc}\u2028]/u)
    expect(text).toContain('grüße 💬')
    expect(JSON.parse(text)).toEqual(value)
  })

  it('escapes control characters in questions and error messages', async () => {
    const asked: string[] = []
    const ask = async (question: string): Promise<string> => {
      asked.push(question)
      return ''
    }
    await confirmed({ out: vi.fn(), error: vi.fn(), ask }, 'Redrive \u001b]0;a\u0007', {})
    const error = vi.fn()
    const aws = async (): Promise<never> => {
      throw new Error('of AWS \u009b2J')
    }
    await withOutbox({ table: 't', region: 'us-east-1' }, { out: vi.fn(), error }, aws, { usesKeys: false })
    expect([...asked, ...error.mock.calls.flat()]).toEqual([
      'Redrive \\u001b]0;a\\u0007? [y/N] ',
      'Error: of AWS \\u009b2J',
    ])
  })

  it.each([
    ['Order/42', { aggregateType: 'Order', aggregateId: '42' }],
    ['shop%2FOrder/a%2Fb', { aggregateType: 'shop/Order', aggregateId: 'a%2Fb' }],
    ['Order/a/b', { aggregateType: 'Order', aggregateId: 'a/b' }],
  ])('aggregateArgument parses %s', (text, name) => {
    expect(aggregateArgument(text)).toEqual(name)
  })

  it.each(['Order', '/42', 'Order/', 'Or#der/1', ''])('aggregateArgument rejects %j', (text) => {
    expect(() => aggregateArgument(text)).toThrow('Expected <Type>/<id>, such as Order/42.')
  })

  it.each(['0', '-1', '1.5', 'x', '', '11', '1e1'])(
    'countArgument rejects %j as a number from 1 to 10',
    (text) => {
      expect(() => countArgument(10)(text)).toThrow('Expected a whole number from 1 to 10.')
    },
  )

  it('errorCodeOf returns the text before the first colon', () => {
    expect(errorCodeOf('AccessDenied: no: way')).toBe('AccessDenied')
    expect(errorCodeOf('AccessDenied')).toBe('AccessDenied')
  })

  it("oldEventsLine warns about events that are older than an inbox's default TTL", () => {
    const row = (age: number) => ({
      key: { partition: 'OUTBOX#Order#1', sort: 'e' },
      identity: { aggregateType: 'Order', aggregateId: '1', eventId: 'e' },
      status: 'DEAD',
      attempts: 1,
      writtenAt: 100 * DAY - age,
    })
    expect(oldEventsLine([row(35 * DAY)], 100 * DAY)).toBeUndefined()
    expect(oldEventsLine([row(36 * DAY), row(DAY)], 100 * DAY)).toBe(
      "Warning: 1 of them is older than 35 days, an inbox's default TTL. A consumer that has already handled one may apply it again.",
    )
  })
})

it("jsonText and printable escape invisible characters without changing the JSON's value", () => {
  const value = { text: 'a\u202eb\u2066c\u200bd\u{e0041}' }
  expect(jsonText(value)).toBe('{"text":"a\\u202eb\\u2066c\\u200bd\\udb40\\udc41"}')
  expect(JSON.parse(printable(JSON.stringify(value)))).toEqual(value)
})

it('printable leaves emoji and other scripts as they are', () => {
  const text = '👩\u200d💻 می\u200cخواهم שלום'
  expect(printable(text)).toBe(text)
})

it('escapes whatever a command prints, even if the command forgot to', async () => {
  const { error } = await runCli(['list', '--limit', '\u001b[2J\u202e1'])
  expect(error).toContain('\\u001b[2J\\u202e1')
})

it("keeps only the colours and line breaks of a function's log", () => {
  const out = vi.fn()
  escapingTerminal({ out, error: out }, { keepColours: true }).out('\u001b[31mred\u001b[0m\r\n\t\u001b[2J')
  expect(out).toHaveBeenCalledWith('\u001b[31mred\u001b[0m\n\t\\u001b[2J')
})

it('overviewLines sets the Region for both versions of the AWS CLI, and warns about version 1', () => {
  const lines = overviewLines({
    endpoint: 'http://127.0.0.1:9',
    region: 'eu-west-1',
    accountId: '0',
    seed: 1,
    credentials: { accessKeyId: 'a', secretAccessKey: 'b' },
    ...{
      tables: {},
      buses: {},
      queues: {},
      functions: {},
      functionUrls: {},
      apis: {},
      standIns: {},
      outputs: {},
    },
  }).join('\n')
  expect(lines).toMatch(/export .* AWS_REGION=eu-west-1 AWS_DEFAULT_REGION=eu-west-1 /)
  expect(lines).toMatch(/Version 1 .*--endpoint-url/)
})
