// One deployment renames two consumers and moves a type to another. No repair may repeat an effect after that.

import { expect, it, vi } from 'vitest'
import { countsIn, type Deployed, order, setUp } from './set-up.js'

const MAIL: Deployed = { name: 'Mail', types: ['Sent', 'Moved'], effects: 'outside' }
const BILLING: Deployed = { name: 'Billing', types: ['Billed'], effects: 'outside' }
const STOCK: Deployed = { name: 'Stock', types: ['Placed'] }

const { cloud, assembly, cli, must, commit, publish, effects } = await setUp({ archive: true }, [
  MAIL,
  BILLING,
  STOCK,
])

const json = async (...words: string[]) => JSON.parse((await cli([...words, '--json', '--yes'])).out)
const fill = (name: string, id: string) => json('replay', '--to', name, '--aggregate', `Order/${id}`)

it('repeats nothing that another consumer or a former name has dealt with', async () => {
  await publish(
    order('Sent', 'sent', 1),
    order('Placed', 'placed', 1),
    order('Paid', 'paid', 1),
    order('Placed', 'bad', 1, { isBad: true }),
  )
  await must('drop', '--consumer', 'Stock', '--all')
  const next = assembly([
    { ...MAIL, name: 'Post', formerName: 'Mail', types: ['Sent'] },
    { ...BILLING, types: ['Billed', 'Moved'] },
    { name: 'Store', formerName: 'Stock', types: ['Placed', 'Paid'] },
  ])
  let during: Promise<void> | undefined
  const write = async () => {
    await commit(order('Moved', 'moved', 1))
    await vi.waitFor(async () => expect(await effects('Mail', 'moved')).toEqual([1]), 60_000)
  }
  await cloud.deploy(next, { onChange: () => (during ??= write()) })
  await cloud.clock.advance('2m')

  const result = await json('verify', '--resend')
  expect.soft(countsIn(result)['Billing']).toEqual({ earlier: 1 })
  expect.soft(result.resent).toEqual([])
  // A replay of all types would also run what Store handled as Stock.
  expect
    .soft((await cli(['verify'])).out.match(/replay --to .* --type \w+/g))
    .toEqual(['replay --to Billing --type Moved', 'replay --to Store --type Paid'])
  expect.soft(await fill('Post', 'sent')).toMatchObject({ sent: 0, leftOut: { maybeHandled: 1 } })
  expect.soft(await fill('Store', 'bad')).toMatchObject({ sent: 0, leftOut: { dropped: 1 } })
  const plan = await cli(['replay', '--to', 'Billing', '--since', result.since, '--dry-run'])
  expect.soft(plan.error).toContain('other code')
  // A new name is still the way to rebuild a view.
  expect.soft(await fill('Store', 'placed')).toMatchObject({ sent: 1 })
})
