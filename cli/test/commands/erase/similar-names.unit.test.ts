import { QueryCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it } from 'vitest'
import { newFence } from '../../../../lib/store/row.js'
import { START } from '../../../../test/support/fake-clock.js'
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
