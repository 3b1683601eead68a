// `--table`: reading and erasing a table whose stack is gone. The tests run in order, and the stack goes halfway through.

import { CreateTableCommand } from '@aws-sdk/client-dynamodb'
import { GetCommand, PutCommand } from '@aws-sdk/lib-dynamodb'
import { AwsError } from 'serverless-outbox/local'
import { beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { newFence } from '../../../lib/store/row.js'
import { setUpCliCloud } from '../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../test/support/cli/run-cli.js'
import { addFunction, signIn } from './set-up.js'

const DAY = 86_400_000

const { cloud, documents, tableName, write } = await setUpCliCloud(
  { keys: { partitionKey: 'PK', sortKey: 'SK' }, ttlAttribute: 'goneAt' },
  (stack, outbox) => void outbox.grantOperate(addFunction(stack, 'Operator')),
)
const published = await write('ada')
await write('bob')
const scheduled = await write('later', new Date(Date.now() + DAY))
await cloud.quiet()

beforeEach(async () => {
  await signIn(cloud)
  vi.stubEnv('AWS_ENDPOINT_URL', cloud.endpoint).stubEnv('AWS_REGION', cloud.region)
})

const onTable = (line: string) => runCli([...line.split(' '), '--table', tableName])

async function listIds(flags: string): Promise<string[]> {
  const { code, out, error } = await onTable(`list ${flags} --json`)
  expect({ code, error }).toEqual({ code: 0, error: '' })
  return JSON.parse(out).events.map(({ eventId }: { eventId: string }) => eventId)
}

const listPublished = (id: string) => listIds(`--status published --aggregate Thing/${id}`)

/** Writes a row that the sweeper still had to work on when its stack was deleted. */
async function putRow(aggregateId: string, obStatus: string, owner: string): Promise<() => Promise<boolean>> {
  const Key = { PK: `OUTBOX#Thing#${aggregateId}`, SK: `event-${aggregateId}` }
  const state = { obStatus, obShard: `${owner}#${cloud.region}#00`, obDue: newFence(Date.now() - DAY) }
  await documents.send(new PutCommand({ TableName: tableName, Item: { ...Key, ...state } }))
  return async () => (await documents.send(new GetCommand({ TableName: tableName, Key }))).Item !== undefined
}

describe('while the stack exists', () => {
  it('erase refuses, because a run with --stack needs the rows', async () => {
    const { code, error } = await onTable('erase Thing/ada --yes')
    expect(error).toContain(`whose relay is ${cloud.physicalId('Shop/Outbox/Relay')}. Use --stack instead`)
    expect(code).toBe(1)
    expect(await listPublished('ada')).toEqual([published.eventId])
  })

  it.each(['status', 'list', `show ${scheduled.eventId}`, 'history Thing/ada'])(
    'grantOperate allows the reads of `%s`',
    async (line) => {
      await signIn(cloud, 'Shop/Operator')
      expect(await onTable(line)).toMatchObject({ code: 0, error: expect.not.stringContaining('permission') })
    },
  )

  it('takes nothing from OUTBOX_STACK, or from the variables of a function', async () => {
    vi.stubEnv('OUTBOX_STACK', 'Shop').stubEnv('OUTBOX_NAME', 'Other').stubEnv('OUTBOX_PARTITION_KEY', 'id')
    vi.stubEnv('OUTBOX_DEAD_LETTER_QUEUE_URL', cloud.physicalId('Shop/Outbox/DeadLetterQueue'))
    expect(JSON.parse((await onTable('status --json')).out)).toMatchObject({
      outbox: tableName,
      scheduled: 1,
      queues: { deadLetter: null },
    })
  })

  it('OUTBOX_TABLE_NAME names no outbox', async () => {
    vi.stubEnv('OUTBOX_TABLE_NAME', tableName)
    expect(await runCli(['list'])).toMatchObject({ code: 1, error: expect.stringContaining('Use --stack') })
  })
})

describe('once the stack is gone', () => {
  beforeAll(async () => void (await cloud.destroy('Shop')))

  it("list and show use the table's own key names and TTL attribute", async () => {
    expect(await listIds('--status scheduled')).toEqual([scheduled.eventId])
    const { out } = await onTable(`show ${published.eventId} --aggregate Thing/ada --json`)
    expect(Date.parse(JSON.parse(out).expiresAt)).toBeGreaterThan(Date.now() + 29 * DAY)
  })

  it('history lists the rows, and says what it could not see', async () => {
    expect(JSON.parse((await onTable('history Thing/ada --json')).out)).toMatchObject({
      events: [{ eventId: published.eventId, status: 'published' }],
      complete: false,
      gaps: [expect.stringContaining('archive without --stack'), expect.stringContaining('the consumers')],
    })
  })

  it('doctor checks the table, and suggests only commands that exist', async () => {
    await putRow('dead', 'DEAD', 'D')
    const { out } = await onTable('doctor')
    expect(out).toMatch(/^ok +keys +PK and SK, strings$/m)
    expect(out).toMatch(/^ok +time to live +enabled on goneAt$/m)
    expect(out).toMatch(/^unknown +event bus +Cannot find the event bus without --stack$/m)
    expect(out.match(/^problem +\S+/gm)).toEqual([expect.stringContaining('dead')])
    expect(out).toContain(
      `\`outbox list --status dead --table ${tableName}\`, fix the cause, then \`outbox redrive --all --stack <stack>\``,
    )
  })

  it("says if the table may not be an outbox's", async () => {
    await documents.send(
      new CreateTableCommand({
        TableName: 'other',
        BillingMode: 'PAY_PER_REQUEST',
        KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
        AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
      }),
    )
    const { error } = await runCli(['history', 'Thing/ada', '--table', 'other'])
    expect(error).toContain("The table other lacks the index outbox-by-owner, so it may not be an outbox's")
  })

  it('prints nothing if the role may not read the key names', async () => {
    onTestFinished(
      cloud.intercept((call, next) => {
        if (call.operation === 'DescribeTable') throw new AwsError('AccessDeniedException', 'No')
        return next()
      }),
    )
    expect(await onTable('list --status scheduled')).toMatchObject({
      code: 1,
      out: '',
      error: expect.stringContaining('DescribeTable'),
    })
  })

  it.each([
    ['Thing/ada --dry-run', 'Dry run: the search for Thing/ada is not complete'],
    ['Thing/ada thing/bob --yes', 'Correct or leave out thing/bob'],
    ['Thing/ada Thing/later --yes', 'use --undelivered'],
  ])('`erase %s` changes nothing', async (args, why) => {
    const { code, out, error } = await onTable(`erase ${args}`)
    expect([code, out + error]).toEqual([1, expect.stringContaining(why)])
    expect(await listPublished('ada')).toHaveLength(1)
  })

  it('erase deletes the rows, and reports the other places as not reached', async () => {
    const { code, out } = await onTable('erase Thing/ada --yes --json')
    const gaps = [expect.stringContaining('only the stack knew')]
    expect(JSON.parse(out)).toMatchObject({
      complete: false,
      places: [
        { place: 'table', events: 1, gaps: [] },
        { place: 'dead-letter queue', gaps },
        { place: "consumers' queues and dead letters", gaps },
        { place: 'archive', gaps },
      ],
    })
    expect(code).toBe(1)
    expect(await listPublished('ada')).toEqual([])
    expect(await listPublished('bob')).toHaveLength(1)
  })

  it.each([
    ['the archive', 'PUBLISHED', 'A'],
    ['its notice', 'DEAD', 'N'],
  ])('erase deletes a row that waits for %s, which no sweeper will write', async (_, status, owner) => {
    const exists = await putRow(owner, status, owner)
    for (const flag of ['--dry-run', '--yes']) {
      const { out } = await onTable(`erase Thing/${owner} --undelivered ${flag} --json`)
      expect(JSON.parse(out).places[0]).toMatchObject({ events: 1, gaps: [] })
    }
    expect(await exists()).toBe(false)
  })
})
