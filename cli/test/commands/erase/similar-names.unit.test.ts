import { QueryCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it } from 'vitest'
import { newFence } from '../../../../lib/store/row.js'
import { START } from '../../../../test/support/fake-clock.js'
import { aggregateArgument } from '../../../commands/arguments.js'
import { emptyFinding, notReached } from '../../../commands/erase/finding.js'
import { createPrinter } from '../../../commands/erase/report.js'
import { SimilarNames } from '../../../commands/erase/similar-names.js'
import { printable } from '../../../commands/text.js'
import { setUpDeadLetters } from '../shared/consumers/set-up.js'

const customer = (aggregateId: string) => ({ aggregateType: 'Customer', aggregateId })

it.each(['7\r', '7\u200b', '7 ', '7\t8'])('finds the row of %j by the ID that `list` shows', async (id) => {
  const { source, outbox, table } = setUpDeadLetters([])
  const pk = `OUTBOX#Customer#${id}`
  const row = { pk, sk: 'a', obStatus: 'PUBLISHED', obShard: 'A#us-east-1#00', obDue: newFence(START) }
  table.on(QueryCommand).callsFake(({ ExpressionAttributeValues: values }) => ({
    Items: values[':partition'] === pk ? [row] : [],
  }))
  const names = new SimilarNames(customer(printable(id).trim()))
  await names.searchTable(source.clients, outbox)
  expect(names.found).toEqual([customer(id)])
})

it('notes a stored ID that differs only by what is around it', () => {
  const names = new SimilarNames(customer('7'))
  for (const id of ['7', '70', ' 7\u200b']) names.note(customer(id))
  expect(names.found).toEqual([customer(' 7\u200b')])
})

it.each([
  [[], true],
  [['cannot read the queue'], false],
])('says that a name is done only if the similar one is the only doubt: %j', (gaps, isDone) => {
  const { source, outbox, clock } = setUpDeadLetters([])
  const aggregate = customer('7')
  const found = [{ ...emptyFinding(aggregate, 'table'), gaps: gaps.map(notReached) }]
  const plan = { aggregate, found, gaps: [], copies: [], similar: [customer('7 ')] }
  const printer = createPrinter({ clients: source.clients, outbox, options: { dryRun: true }, clock })
  const { lines, isFailed } = printer.dryRun([plan])
  expect([isFailed, lines.at(-1)?.includes('If not, you are done')]).toEqual([true, isDone])
})

it.each([
  ['Customer/7,Customer/8', ['7', '8']],
  ['Customer/7; Customer/8;', ['7', '8']],
  ['Customer/7 Customer/8', ['7', '8']],
  ['Customer/7\r\ncustomer/8', ['7', '8']],
  ['Customer/7,Jane\nCustomer/8,Joe', ['7', '8']],
  ['Customer/Jane Doe,Customer/8', ['8', 'Jane Doe']],
  ['Customer/7 Jane\nCustomer/8 Joe', ['7', '8']],
  ['Customer/Doe, Jane;Customer/8', ['8', 'Doe, Jane']],
  ['Customer/Jane Doe', []],
  ['Customer/7 Doe', []],
])('takes %j for a list of the customers %j', (text, ids) => {
  const names = new SimilarNames(aggregateArgument(text))
  for (const id of ['7', '8', '9', 'Doe, Jane', 'Jane Doe']) names.note(customer(id))
  expect(names.found).toEqual(ids.map(customer))
})

it('finds the rows of a long list with a few dozen queries for each name', async () => {
  const { source, outbox, table } = setUpDeadLetters([])
  const pk = 'OUTBOX#Customer#19'
  const row = { pk, sk: 'a', obStatus: 'PUBLISHED', obShard: 'A#us-east-1#00', obDue: newFence(START) }
  table.on(QueryCommand).callsFake(({ ExpressionAttributeValues: values }) => ({
    Items: values[':partition'] === pk ? [row] : [],
  }))
  const list = Array.from({ length: 20 }, (_, id) => `Customer/${id}`)
  const names = new SimilarNames(aggregateArgument(list.join('\n')))
  await names.searchTable(source.clients, outbox)
  expect(names.found).toEqual([customer('19')])
  expect(table.commandCalls(QueryCommand).length).toBeLessThan(60 * list.length)
})

it('says how to pass a list, and suggests no names, because a part of an ID can name someone else', () => {
  const { source, outbox, clock } = setUpDeadLetters([])
  const aggregate = customer('7,Customer/8')
  const plan = { aggregate, found: [], gaps: [], copies: [], similar: [customer('7'), customer('8')] }
  const printer = createPrinter({ clients: source.clients, outbox, options: { dryRun: true }, clock })
  expect(printer.dryRun([plan]).lines.at(-1)).toMatch(
    /nothing was erased\. It looks like a list, [^/]+ each as its own argument\? [^/]+$/,
  )
})
