import { expect, it } from 'vitest'
import { type Deployment, runCheck } from '../set-up.js'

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
