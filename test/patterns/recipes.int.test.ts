import { EventBridge } from '@aws-sdk/client-eventbridge'
import { S3 } from '@aws-sdk/client-s3'
import { Outbox } from 'serverless-outbox'
import { describe, expect, it, onTestFinished } from 'vitest'
import { importProducts } from '../../examples/recipes/bulk-import/import-products.js'
import { receiptRequested } from '../../examples/recipes/email/receipts.js'
import type * as writers from '../../examples/recipes/fan-out/writers.js'
import { parcelSent } from '../../examples/recipes/repair/definitions.js'
import { setUpBadWeekend } from './bad-weekend.js'
import { addRecipes } from './set-up-recipes.js'

/** A page of the fan-out has 25 items. */
const MEMBERS = process.env['OUTBOX_LONG_TESTS'] === '1' ? 1_000 : 30
const OUTBOX_TABLE = 'Shop/Outbox/Table'

const weekend = await setUpBadWeekend(addRecipes)
const { cloud, db, provider } = weekend
const TableName = cloud.physicalId('Shop/Table')

async function callWriter<Name extends keyof typeof writers>(
  name: Name,
  ...args: Parameters<(typeof writers)[Name]>
): Promise<void> {
  expect(await cloud.invoke('Shop/Writers', { name, args })).toMatchObject({ kind: 'success' })
  await cloud.quiet()
}

describe('a fan-out that mails a list', () => {
  const addressOf = (id: string): string => `${id}@example.com`
  const subscribe = (list: string, id: string, fields = {}): Promise<void> =>
    weekend.put({ email: addressOf(id), ...fields, pk: `LIST#${list}`, sk: `MEMBER#${id}` })
  const recipientsOf = (subject: string): unknown[] =>
    provider
      .effects('newsletters')
      .filter((mail) => mail['subject'] === subject)
      .map(({ to }) => to)
      .sort()

  it(
    `mails ${MEMBERS} members once, although a page fails, members leave and one address is bad`,
    async () => {
      const ids = Array.from({ length: MEMBERS }, (_, index) => `m${1_000 + index}`)
      const [bad, lastOfFirstPage, onSecondPage] = ['m1003', 'm1024', 'm1027']
      const allExcept = (...others: string[]) => ids.filter((id) => !others.includes(id)).map(addressOf)
      for (const id of ids) await subscribe('news', id)
      await subscribe('news', bad, { email: 'no address' })
      const refusal = provider.fail('newsletters', { only: 'no address', status: 422 })
      const secondPage = weekend.failWrites('Shop/Pager', 'MEMBER#m1025')
      // These failures also split a long list's work, because the cloud must become idle within a real minute.
      const laterPages = ids
        .filter((_, index) => index % 100 === 75)
        .map((id) => weekend.failWrites('Shop/Pager', `MEMBER#${id}`))
      await callWriter('startMailing', 'news', '1', 'May', 'Hello')
      expect(recipientsOf('May')).toHaveLength(24)

      for (const id of [lastOfFirstPage, onSecondPage])
        await db.delete({ TableName, Key: { pk: 'LIST#news', sk: `MEMBER#${id}` } })
      await weekend.endAfter('3h', secondPage)
      for (const page of laterPages) await weekend.endAfter('1s', page)
      expect(recipientsOf('May')).toEqual(allExcept(bad, onSecondPage))

      await weekend.endAfter('3d', refusal)
      await subscribe('news', bad)
      await weekend.redrive('Newsletter')
      await callWriter('startMailing', 'news', '1', 'May', 'Hello')
      expect(recipientsOf('May')).toEqual(allExcept(onSecondPage))
      expect(JSON.stringify(weekend.published('NewsletterRequested'))).not.toContain('@')
    },
    120_000 + MEMBERS * 1_000,
  )

  it('sends no more of a stopped issue, and sends its correction once to each member', async () => {
    const ids = ['a-early', 'b-retried', 'c-dead']
    for (const id of ids) await subscribe('typo', id)
    const failures = [
      provider.fail('newsletters', { only: 'b-retried' }),
      provider.fail('newsletters', { only: 'c-dead', status: 422 }),
    ]
    await callWriter('startMailing', 'typo', '1', 'Agust', 'Hello')
    for (let request = 0; request < 2; request++) await callWriter('stopMailing', 'typo', '1')
    await callWriter('startMailing', 'typo', '2', 'August', 'Hello')
    await weekend.endAfter('1s', ...failures)
    await weekend.redrive('Newsletter')
    expect(recipientsOf('Agust')).toEqual([addressOf('a-early')])
    expect(recipientsOf('August')).toEqual(ids.map(addressOf))
  })

  it("refuses to use an issue's ID for another mailing, and to stop an unknown issue", async () => {
    const errorOf = async (name: string, ...args: string[]): Promise<string> =>
      JSON.stringify(await cloud.invoke('Shop/Writers', { name, args }))
    await callWriter('startMailing', 'empty', '1', 'March', 'Helo')
    expect(await errorOf('startMailing', 'empty', '1', 'March', 'Hello')).toContain('another subject or text')
    await callWriter('stopMailing', 'empty', '1')
    expect(await errorOf('startMailing', 'empty', '1', 'March', 'Helo')).toContain('was stopped')
    expect(await errorOf('stopMailing', 'empty', '2')).toContain('no such issue')
  })

  it('mails a list in which one member has an empty ID', async () => {
    for (const id of ['', 'next']) await subscribe('imported', id)
    await callWriter('startMailing', 'imported', '1', 'April', 'Hello')
    expect(recipientsOf('April')).toContain(addressOf('next'))
  })

  it('sends two issues once each if the inbox fails after sending, and none to a member who has left', async () => {
    for (const id of ['stays', 'leaves']) await subscribe('club', id)
    const failures = [
      weekend.failInboxRecord('Shop/Sender'),
      provider.fail('newsletters', { only: 'leaves' }),
    ]
    for (const month of ['June', 'July']) await callWriter('startMailing', 'club', month, month, 'Hello')
    await db.delete({ TableName, Key: { pk: 'LIST#club', sk: 'MEMBER#leaves' } })
    await weekend.endAfter('2m', ...failures)
    for (const month of ['June', 'July']) expect(recipientsOf(month)).toEqual([addressOf('stays')])
  })
})

describe('a fan-out that changes items', () => {
  const notesIn = async (folder: string): Promise<unknown[]> =>
    (await weekend.items(`FOLDER#${folder}`)).map(({ sk }) => sk).filter((sk) => sk !== 'SETTINGS')

  it('goes on after a page that large items have cut short, and past an item that fails', async () => {
    const note = { pk: 'FOLDER#large', createdAt: 0, text: 'x'.repeat(300_000) }
    for (const id of 'abcdef') await weekend.put({ ...note, sk: `NOTE#${id}` })
    await weekend.put({ pk: note.pk, sk: 'NOTE#a', createdAt: 'long ago' })
    await callWriter('setKeepDays', 'large', 1)
    expect(weekend.published('FolderPageRequested').length).toBeGreaterThan(1)
    expect(await notesIn('large')).toEqual(['NOTE#a'])

    await weekend.put({ ...note, sk: 'NOTE#a' })
    await cloud.clock.skip('2m')
    expect(await notesIn('large')).toEqual([])
  })

  it('follows the newest setting, although its fan-out is a dead letter until the third day', async () => {
    await callWriter('setKeepDays', 'kept', 1)
    await callWriter('createNote', 'kept', 'early', 'Hello')
    const firstPage = weekend.failWrites('Shop/Expirer', 'NoteCheckRequested', 'FOLDER#kept')
    await callWriter('setKeepDays', 'kept', 2)
    await callWriter('setKeepDays', 'kept', 4)
    await weekend.endAfter('3d', firstPage)
    expect(weekend.published('NoteTimerFired')).toHaveLength(1)
    await weekend.redrive('Expiry')
    await callWriter('createNote', 'kept', 'late', 'Hello')
    expect(await notesIn('kept')).toEqual(['NOTE#early', 'NOTE#late'])

    await cloud.clock.skip('1d')
    expect(await notesIn('kept')).toEqual(['NOTE#late'])
    await cloud.clock.skip('73h')
    expect(await notesIn('kept')).toEqual([])
  })

  it("keeps a folder's other settings when `keepDays` changes twice", async () => {
    const settings = { pk: 'FOLDER#shared', sk: 'SETTINGS', sharedWith: ['support'] }
    await weekend.put(settings)
    for (const keepDays of [1, 2]) await callWriter('setKeepDays', 'shared', keepDays)
    expect(await weekend.items(settings.pk)).toMatchObject([{ ...settings, keepDays: 2 }])
  })

  it.each([null, '', 0])('refuses %j as a setting, and deletes no note', async (keepDays) => {
    await weekend.put({ pk: 'FOLDER#unset', sk: 'NOTE#a', createdAt: 0 })
    const result = await cloud.invoke('Shop/Writers', { name: 'setKeepDays', args: ['unset', keepDays] })
    await cloud.quiet()
    expect(await notesIn('unset')).toEqual(['NOTE#a'])
    expect(JSON.stringify(result)).toContain('keepDays must be')
  })

  it("deletes a note although an edit has dropped its timer's ID", async () => {
    const note = { pk: 'FOLDER#edited', sk: 'NOTE#a', createdAt: cloud.clock.now() }
    await weekend.put(note)
    await callWriter('setKeepDays', 'edited', 1)
    expect((await weekend.items(note.pk))[0]).toHaveProperty('timerId')
    await weekend.put({ ...note, text: 'Edited' })
    await cloud.clock.skip('25h')
    expect(await notesIn('edited')).toEqual([])
  })
})

it('a repair corrects each wrong invoice once, keeps an edit, and makes a dead letter if an invoice is missing', async () => {
  const putInvoice = (id: string, amount: number) =>
    weekend.put({ pk: `INVOICE#${id}`, sk: 'INVOICE', amount })
  const readAmounts = async () => (await weekend.items('INVOICE#')).map(({ amount }) => amount)
  const data = { price: 20, postage: 5 }
  for (const id of ['edited', 'wrong']) await putInvoice(id, 20)
  const failure = weekend.failWrites('Shop/Repairer', 'INVOICE#edited')
  const ids = ['edited', 'missing', 'wrong', 'wrong']
  await weekend.publish(parcelSent, ...ids.map((aggregateId) => ({ aggregateId, data })))
  expect(await readAmounts()).toEqual([20, 25])

  await cloud.clock.skip('10m')
  await putInvoice('edited', 10)
  await putInvoice('missing', 20)
  await weekend.endAfter('3d', failure)
  await weekend.redrive('Repair')
  expect(await readAmounts()).toEqual([10, 25, 25])
  const corrected = weekend.published('InvoiceCorrected').map(({ metadata }) => metadata.aggregateId)
  expect(corrected).toEqual(['wrong', 'missing'])
})

it("a foreign event's unique key credits each payment once, however often and late it is sent", async () => {
  const events = new EventBridge(cloud.clientConfig)
  onTestFinished(() => events.destroy())
  async function sendPayment(paymentId: string, cents: number): Promise<void> {
    const EventBusName = cloud.physicalId('Shop/Outbox/EventBus')
    const Detail = JSON.stringify({ accountId: 'ann', paymentId, cents })
    await events.putEvents({
      Entries: [{ EventBusName, Source: 'bank', DetailType: 'PaymentSettled', Detail }],
    })
    await cloud.quiet()
  }
  const failure = weekend.failWrites('Shop/Creditor', 'PAYMENT#first')
  await sendPayment('first', 100)
  await sendPayment('second', 20)
  await weekend.endAfter('3d', failure)
  await sendPayment('first', 100)
  await sendPayment('second', 20)
  await weekend.redrive('Credits')
  expect(await weekend.items('ACCOUNT#ann')).toContainEqual({ pk: 'ACCOUNT#ann', sk: 'BALANCE', cents: 120 })
})

describe('the email recipe', () => {
  const receiptFor = (name: string) => ({
    aggregateId: '1',
    data: { to: `${name}@example.com`, total: '€20' },
  })
  const countMails = (name: string): number =>
    provider.effects('receipts').filter(({ to }) => to === `${name}@example.com`).length

  it('sends each receipt once through three hours of failures, but a late redrive repeats one, as its page warns', async () => {
    const outage = provider.fail('receipts', { only: 'ann@' })
    const lostAnswer = provider.fail('receipts', { only: 'bo@', takesEffect: true })
    await weekend.publish(receiptRequested, receiptFor('ann'), receiptFor('bo'))
    await weekend.endAfter('3h', outage)
    await weekend.endAfter('3d', lostAnswer)
    expect(['ann', 'bo'].map(countMails)).toEqual([1, 1])
    await weekend.redrive('Receipts')
    expect(['ann', 'bo'].map(countMails)).toEqual([1, 2])
  })
})

it('only the committed large payload stays, although a commit and its cleanup fail, and the request repeats days later', async () => {
  const s3 = new S3(cloud.clientConfig)
  onTestFinished(() => s3.destroy())
  const fileReport = () => cloud.invoke('Shop/Uploader', { id: '1', text: 'A long report' })
  const commit = weekend.failWrites('Shop/Uploader', 'REPORT#')
  expect(await fileReport()).not.toMatchObject({ kind: 'success' })
  commit.end()
  expect(await fileReport()).toMatchObject({ kind: 'success' })

  const markerRemoval = weekend.failWrites('Shop/Cleaner', '"Delete"')
  await weekend.endAfter('3d', markerRemoval)
  await weekend.redrive('Cleanup')
  expect(await fileReport()).toMatchObject({ errorType: 'OutboxError' })
  await cloud.clock.skip('62m')

  const { Contents = [] } = await s3.listObjectsV2({ Bucket: cloud.physicalId('Shop/Payloads') })
  expect(Contents).toHaveLength(1)
  expect(weekend.published('ReportFiled')).toMatchObject([{ data: { key: Contents[0]?.Key } }])
  expect(await weekend.items('UPLOAD#', OUTBOX_TABLE)).toEqual([])
})

it('a bulk import that goes on after three days keeps a price that has changed since', async () => {
  const tableName = cloud.physicalId(OUTBOX_TABLE)
  const outbox = new Outbox({ client: db, clock: cloud.clock, source: 'shop.orders', tableName })
  const products = Array.from({ length: 42 }, (_, index) => ({ sku: `p${index}`, cents: 100 }))
  const withTypo = products.with(41, { sku: 'p41', cents: Number.NaN })
  await expect(importProducts(outbox, 'spring', withTypo)).rejects.toThrow('"p41"')
  await weekend.put({ pk: 'PRODUCT#p0', sk: 'PRODUCT', version: 2, cents: 90 }, OUTBOX_TABLE)
  await cloud.clock.skip('3d')

  await importProducts(outbox, 'spring', products)
  await cloud.quiet()
  const prices = (await weekend.items('PRODUCT#', OUTBOX_TABLE)).map(({ cents }) => cents)
  expect(prices).toEqual([90, ...Array(41).fill(100)])
  expect(weekend.published('ProductImported')).toHaveLength(42)
})
