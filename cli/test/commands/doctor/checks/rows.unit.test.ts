import { expect, it } from 'vitest'
import { ageText } from '../../../../commands/text.js'
import { type Deployment, namedError, pendingAgeAlarm, runCheck } from '../set-up.js'

it.each<[string, string, Deployment, string]>([
  [
    "rows' Regions",
    'rows of a Region without a replica',
    {},
    'Rows wait for Regions where this table has no replica: 1 for eu-west-1',
  ],
  [
    "rows' Regions",
    'rows of a disabled replica',
    { table: { Replicas: [{ RegionName: 'eu-west-1', ReplicaStatus: 'REGION_DISABLED' }] } },
    'Rows wait for Regions where this table has no replica: 1 for eu-west-1',
  ],
])('the "%s" check reports %s', async (check, _, deployment, what) => {
  expect(await runCheck(check, deployment)).toEqual([
    { check, result: 'problem', what, mend: expect.any(String) },
  ])
})

it("accepts rows of a replica's Region", async () => {
  const check = "rows' Regions"
  const what = 'us-east-1, or a replica of the table: the first 1 row of the index'
  const table = { Replicas: [{ RegionName: 'eu-west-1' }] }
  expect(await runCheck(check, { table })).toMatchObject([{ check, result: 'ok', what }])
})

it('reports a notice that has no dead row, because it may be the last copy of its event', async () => {
  expect(JSON.stringify(await runCheck('dead letters', { notices: 1 }))).toMatch(
    /"problem".*outbox orphans list/,
  )
  expect(JSON.stringify(await runCheck('dead letters', { notices: 0 }))).toContain('"ok"')
})

const EVERY_15_MINUTES = Array.from({ length: 31 }, (_, minute) => (minute % 15 === 0 ? 1 : 0))

it.each<[string, number, Deployment]>([
  ["the alarm's threshold", 120, { alarms: [pendingAgeAlarm(600, 'other'), pendingAgeAlarm(120)] }],
  ['5 minutes if the threshold is lower', 5, { alarms: [pendingAgeAlarm(1)] }],
  ['two intervals without an alarm', 30, { sweeps: EVERY_15_MINUTES }],
  [
    'two intervals if the alarms cannot be read',
    30,
    { sweeps: EVERY_15_MINUTES, alarms: namedError('AccessDeniedException') },
  ],
  ['twice the time since the only sweep', 80, { sweeps: [1], silence: 40 }],
  ['5 minutes without an alarm or a sweep', 5, {}],
])('lets an event wait for %s', async (_, minutes, deployment) => {
  expect(await runCheck('pending events', { ...deployment, overdue: minutes })).toMatchObject([
    { result: 'ok', what: `0, none older than ${ageText(minutes * 60)}` },
  ])
  expect(await runCheck('pending events', { ...deployment, overdue: minutes + 1 })).toMatchObject([
    { result: 'problem' },
  ])
})
