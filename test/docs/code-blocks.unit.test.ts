import { existsSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { codeBlocks, WRITTEN_PAGES } from '../support/docs/pages.js'
import { shellCommands } from '../support/docs/shell.js'
import { runnerOf } from './runner-of.js'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { defineEvent, Outbox } from 'serverless-outbox'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { z } from 'zod'

const WRONG = 'test/docs/wrong-page.md'

/** What the page has people type, and no test. */
function untried(page: string): readonly string[] {
  return shellCommands(page).flatMap(({ line, command }) =>
    command
      .split(' && ')
      .filter((part) => runnerOf(page, part) === undefined)
      .map((part) => `${page}:${line}: nobody runs \`${part}\`: say in test/docs/runner-of.ts who does`),
  )
}

it('every command that a page shows is run by somebody, and one that is not is told', () => {
  expect(WRITTEN_PAGES.flatMap(untried).join('\n')).toBe('')
  expect(untried(WRONG)).toEqual([expect.stringMatching(/^test\/docs\/wrong-page.md:22: nobody runs `rm /)])
})

it('who runs them is there', () => {
  const runners = WRITTEN_PAGES.flatMap((page) =>
    shellCommands(page).flatMap(({ command }) =>
      command.split(' && ').map((part) => runnerOf(page, part) ?? ''),
    ),
  )
  expect([...new Set(runners)].filter((by) => by !== 'AWS' && !existsSync(by))).toEqual([])
})

it('every script of npm that a page names is in package.json', () => {
  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8'))
  const named = WRITTEN_PAGES.flatMap((page) =>
    [...readFileSync(page, 'utf8').matchAll(/\bnpm run ([\w:-]+)/g)].map(([, name = '']) => name),
  )
  expect(named).toContain('check')
  expect(named.filter((name) => !Object.hasOwn(scripts, name))).toEqual([])
})

it('every block says its language: by it these tests know what to do with it', () => {
  const unnamed = WRITTEN_PAGES.flatMap((page) =>
    codeBlocks(page)
      .filter(({ language }) => language === '')
      .map(({ line }) => `${page}:${line}`),
  )
  expect(unnamed).toEqual([])
})


const orderPaid = defineEvent('OrderPaid', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ total: z.number() }),
})
const event = orderPaid.create({
  aggregateId: 'o-1',
  aggregateVersion: 2,
  context: { tenant: 'acme' },
  data: { total: 20 },
})

function shownIn(page: string): Record<string, unknown> {
  return JSON.parse(codeBlocks(page).find(({ language }) => language === 'json')?.code ?? '')
}

/** Paths of all members. */
function members(value: unknown, path = ''): string[] {
  if (typeof value !== 'object' || value === null) return [path]
  return Object.entries(value).flatMap(([name, member]) => members(member, `${path}.${name}`))
}

it('docs/consumers.md shows an event as it comes to the bus', () => {
  expect(members(shownIn('docs/consumers.md'))).toEqual(members(eventBridgeEvent(event)))
})

it('docs/data-model.md shows a row as it is written, of the same event', async () => {
  const credentials = { accessKeyId: 'any', secretAccessKey: 'any' }
  const client = new DynamoDBClient({ region: 'eu-west-1', credentials })
  const outbox = new Outbox({ tableName: 'shop', source: 'shop.orders', client })
  const [entry] = await outbox.batch().add(event).items()
  const { obDetail, ...row } = shownIn('docs/data-model.md')
  expect(Object.keys({ obDetail, ...row }).sort()).toEqual(Object.keys(entry?.Put?.Item ?? {}).sort())
  const { pk, obShard, obSeq, obStatus } = entry?.Put?.Item ?? {}
  expect(row).toMatchObject({ pk, obShard, obSeq, obStatus })
  expect(JSON.parse(String(obDetail))).toEqual(shownIn('docs/consumers.md')['detail'])
})
