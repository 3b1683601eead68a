import { readFileSync } from 'node:fs'
import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { Outbox } from 'serverless-outbox'
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { NOTICE_KIND, NOTICE_VERSION } from '../../../lib/dead-letter/notice.js'
import { setUpCliCloud } from '../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../test/support/cli/run-cli.js'
import { readRows, untilSettled } from '../../../test/support/cloud/rows.js'
import { thingHappened } from '../../../test/support/events.js'
import { registerRunningCloud } from '../../commands/running-cloud.js'
import { signIn } from './set-up.js'

const setup = await setUpCliCloud()
const { cloud, folder, documents, queues, tableName, deadLetterQueueUrl } = setup
afterAll(await registerRunningCloud(folder, cloud))

/** Commits a broken row by hand, and returns its event ID. */
async function writeDead(aggregateId: string, obType: string, id?: string): Promise<string> {
  const outbox = new Outbox({ tableName, source: 'shop', client: documents })
  const event = thingHappened.create({ aggregateId, data: { text: '' } })
  const [item] = await outbox.batch().add(event).items()
  const sk = id ?? event.eventId
  await outbox.transact((tx) => tx.put({ Item: { ...item?.Put?.Item, sk, obType, obDetail: 'broken' } }))
  return sk
}

const ODD_AGGREGATE = ' "O\'Brien", Ltd '
const placed = await writeDead('1', 'Placed')
const paid = await writeDead('2', 'Paid')
const upperCase = await writeDead(ODD_AGGREGATE, 'Shipped', '0192F0C4-7C1E-7A3B-9D7E-0F5A4B2C1D3E')
const withShellSyntax = await writeDead('\u202eevil', 'Shipped', 'a,b; echo $(id)')
const published = await setup.write('done')
await untilSettled(cloud, async () =>
  (await readRows(setup)).every((row) => row['obStatus'] === 'PUBLISHED' || /^D#/.test(`${row['obShard']}`)),
)

beforeEach(async () => {
  await signIn(cloud)
  vi.stubEnv('AWS_ENDPOINT_URL', cloud.endpoint)
  vi.stubEnv('AWS_REGION', cloud.region)
  vi.stubEnv('OUTBOX_STACK', 'Shop')
})

const outbox = (...args: readonly string[]) => runCli(args)

/** The IDs of the events that a command selects. */
async function selectedIds(...args: readonly string[]): Promise<string[]> {
  const { code, out, error } = await outbox(...args, '--json')
  expect({ code, error }).toEqual({ code: 0, error: '' })
  return JSON.parse(out)
    .events.map(({ eventId }: { eventId: string }) => eventId)
    .sort()
}

const SELECTING = [[['list', '--status', 'dead']], [['redrive', '--dry-run']]]

describe.each(SELECTING)('a filter of %j', (command) => {
  it('can be repeated', async () => {
    expect(await selectedIds(...command, '--type', 'Placed', '--type', 'Paid')).toEqual([placed, paid])
    expect(await selectedIds(...command, '--error', 'InvalidRow', '--error', 'Other')).toHaveLength(4)
  })

  it('finds an aggregate whose ID has spaces, quotes and a comma', async () => {
    expect(await selectedIds(...command, '--aggregate', `Thing/${ODD_AGGREGATE}`)).toEqual([upperCase])
  })

  it('names each value that matches nothing while another one does', async () => {
    const { error } = await outbox(...command, '--type', 'Placed', '--type', 'Paid ', '--type', 'Lost')
    expect(error).toMatch(/matches --type 'Paid '\. .*Did you mean --type Paid\?\n.*matches --type Lost\.\n/)
    expect(error).not.toContain('--type Placed')
  })

  it.each([
    ['--type', 'Cancelled', /No dead events match --type Cancelled\. 4 events are dead\.\n/],
    ['--type', 'placed', /4 events are dead\..*Did you mean --type Placed\?/s],
    ['--type', 'Placed,Paid', /To match several values, repeat --type/],
    ['--error', 'invalidrow', /Did you mean --error InvalidRow\?/],
    ['--aggregate', 'Thing/1\r', /match --aggregate \$'Thing\/1\\x0d'.*Did you mean --aggregate Thing\/1\?/s],
    ['--aggregate', '"thing/2",', /Did you mean --aggregate Thing\/2\?/],
  ])('says why %s %j matches nothing', async (flag, value, message) => {
    const { code, out, error } = await outbox(...command, flag, value)
    expect(code).toBe(0)
    expect(out + error).toMatch(message)
    expect(out).not.toContain('No dead events.')
  })
})

it('list says that there are no events only if none has that status', async () => {
  expect((await outbox('list', '--status', 'scheduled', '--type', 'Paid')).out).toBe('No scheduled events.\n')
  const { out } = await outbox('list', '--status', 'published', '--aggregate', 'Thing/done', '--type', 'Paid')
  expect(out).toContain('No published events match --type Paid --aggregate Thing/done.')
})

describe('an event ID', () => {
  it.each([
    ['in upper case', placed.toUpperCase()],
    ['with spaces', ` ${placed}\u00a0`],
    ['with a carriage return', `${placed}\r`],
    ['as a line of JSON', `  "${placed}",`],
    ['in curly quotes', `“${placed}”`],
  ])('is found %s', async (_, typed) => {
    expect(JSON.parse((await outbox('show', typed, '--json')).out)).toMatchObject({ eventId: placed })
    expect(await selectedIds('redrive', typed, '--dry-run')).toEqual([placed])
    expect(await selectedIds('redrive', typed, '--aggregate', 'Thing/1', '--dry-run')).toEqual([placed])
  })

  it('is found in upper case once it is published', async () => {
    const { out } = await outbox('show', published.eventId.toUpperCase(), '--aggregate', 'Thing/done')
    expect(out).toContain('PUBLISHED')
  })

  it.each([',', ', ', '\r\n'])('can be one of a list joined by %j', async (separator) => {
    expect(await selectedIds('redrive', [placed, paid].join(separator), placed, '--dry-run')).toEqual([
      placed,
      paid,
    ])
  })

  it('can be one of a JSON array', async () => {
    expect(await selectedIds('redrive', `["${placed}", "${paid}"]`, '--dry-run')).toEqual([placed, paid])
  })

  it.each([[[]], [['--aggregate', 'Thing/1']]])(
    'is rejected by `show` if it is a list (flags: %j)',
    async (flags) => {
      expect(await outbox('show', `${placed},${paid}`, ...flags)).toMatchObject({
        code: 1,
        error: expect.stringContaining('give only one ID'),
      })
    },
  )

  it.each([upperCase, withShellSyntax])('is used unchanged if the row is stored as %s', async (id) => {
    expect(JSON.parse((await outbox('show', id, '--json')).out)).toMatchObject({ eventId: id })
    expect(await selectedIds('redrive', id, '--dry-run')).toEqual([id])
  })

  it('is found in upper case by `orphans`', async () => {
    const eventId = '0192f0c4-7c1e-7a3b-9d7e-00000000000a'
    const row = { table: tableName, partitionKey: 'OUTBOX#Thing#gone', sortKey: eventId }
    const notice = {
      notice: NOTICE_KIND,
      version: NOTICE_VERSION,
      diedAt: '2026-03-01T12:00:00.000Z#0badcafe',
      row,
    }
    await queues.send(
      new SendMessageCommand({ QueueUrl: deadLetterQueueUrl, MessageBody: JSON.stringify(notice) }),
    )
    const { out } = await outbox(
      'orphans',
      'drop',
      `${eventId.toUpperCase()}\r`,
      '--yes',
      '--json',
      '--stack',
      'Shop',
    )
    expect(JSON.parse(out)).toMatchObject({ dropped: [eventId] })
  })

  it('is suggested in lower case when `replay` does not find it', async () => {
    const typed = published.eventId.toUpperCase()
    const { code, error } = await outbox(
      'replay',
      '--aggregate',
      'Thing/done',
      '--event',
      typed,
      '--dry-run',
      '--stack',
      'Shop',
    )
    expect(code).toBe(1)
    expect(error).toContain(`Did you mean --event ${published.eventId}?`)
  })
})

describe("an option's value", () => {
  it.each([
    ['--region', cloud.region.toUpperCase()],
    ['--stack', '"Shop"\r'],
    ['--table', ` ${tableName},`],
    ['--endpoint-url', ` ${cloud.endpoint}/\r`],
  ])('is cleaned up in %s %j', async (flag, value) => {
    expect(await selectedIds('list', '--status', 'dead', flag, value)).toHaveLength(4)
  })

  it('is cleaned up in a variable from a file with Windows line endings', async () => {
    vi.stubEnv('OUTBOX_STACK', 'Shop\r')
    expect(await selectedIds('list', '--status', 'dead')).toHaveLength(4)
  })

  it('can be a status in upper case, as `show` prints it', async () => {
    expect(await selectedIds('list', '--status', 'DEAD')).toHaveLength(4)
  })

  it('is rejected if it is an upper-case Region in AWS_REGION', async () => {
    vi.stubEnv('AWS_REGION', cloud.region.toUpperCase())
    expect(await outbox('status')).toMatchObject({ code: 1, error: expect.stringContaining('AWS_REGION') })
  })

  it('can be an empty endpoint, which falls back to the environment', async () => {
    expect(await selectedIds('list', '--status', 'dead', '--endpoint-url', '')).toHaveLength(4)
  })
})

it.each(['--dry-run', '--yes'])('replay %s names a type that matches nothing', async (flag) => {
  const types = ['--type', 'ThingHappened', '--type', 'Paid ']
  const { error } = await outbox('replay', '--stack', 'Shop', '--aggregate', 'Thing/done', ...types, flag)
  expect(error).toMatch(/matches --type 'Paid '\. .*Did you mean --type Paid\?/)
  expect(error).not.toContain('matches --type ThingHappened')
})

it('show escapes a hand-written row, also in the command that it suggests', async () => {
  const { out } = await outbox('show', withShellSyntax, '--no-notice')
  expect(out).toContain(`run outbox redrive 'a,b; echo $(id)' --stack Shop\n`)
  expect(out).toContain('Thing/\\u202eevil')
  expect(out).not.toContain('\u202e')
})

it("runs the command in the example's README", async () => {
  const [, command = ''] =
    /`npx tsx bin\/outbox\.ts (list .*?)`/.exec(readFileSync('examples/orders/README.md', 'utf8')) ?? []
  const ran = await outbox(...command.replace('--local', `--local=${folder}`).split(' '))
  expect(ran).toMatchObject({ code: 0, out: expect.stringContaining(published.eventId) })
})
