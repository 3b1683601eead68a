import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { countsIn, order, setUp } from '../verify/set-up.js'

const { cloud, cli, verify, publish, effects } = await setUp(
  { sweeper: { interval: Duration.hours(1) }, hasErasers: true },
  [
    { name: 'Stock', types: ['Placed', 'Paid'] },
    { name: 'Audit', types: ['Placed'], effects: 'repeatable', isInTeam: true },
  ],
)

it('leaves the dead letter of an event that stays in the table, so that no resend delivers it', async () => {
  const data = { isBadUntil: cloud.clock.now() + 120_000 }
  await publish(order('Placed', 'ada', 1, data), order('Paid', 'ada', 2, data))
  await cloud.clock.advance('10m')
  const erase = ['erase', 'Order/ada', '--undelivered', '--yes']

  // Only the first event is meant for Audit, which this role may not read.
  expect(await cli(erase, { role: 'Shop/ShopEraser' })).toMatchObject({ code: 1 })
  await cloud.clock.advance('10m')
  const resent = await verify(['--consumer', 'Stock', '--resend', '--yes'])
  await cloud.clock.advance('1m')
  expect(await effects('Stock', 'ada')).toEqual([])
  expect(countsIn(resent)).toEqual({ Stock: { dead: 1 } })

  expect(await cli(erase)).toMatchObject({ code: 0 })
  expect(countsIn(await verify(['--consumer', 'Stock']))).toEqual({ Stock: {} })
})

it('leaves the dead letter of an event whose row could not be deleted', async () => {
  await publish(order('Paid', 'bob', 1, { isBadUntil: cloud.clock.now() + 120_000 }))
  await cloud.clock.advance('10m')
  const erase = ['erase', 'Order/bob', '--undelivered', '--yes']

  const repair = cloud.faults.inject({
    service: 'dynamodb',
    operation: 'DeleteItem',
    kind: 'error',
    code: 'AccessDeniedException',
  })
  expect(await cli(erase)).toMatchObject({ code: 1 })
  repair()
  await cloud.clock.advance('10m')
  expect(countsIn(await verify(['--consumer', 'Stock']))).toEqual({ Stock: { dead: 1 } })

  expect(await cli(erase)).toMatchObject({ code: 0, out: expect.stringMatching(/Stock\D+1\b/) })
})
