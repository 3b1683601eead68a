import { expect, it } from 'vitest'
import { ENVIRONMENT } from '../../../../../lib/environment.js'
import { describeDeletedEvents } from '../../../../commands/shared/rows/deleted-events.js'

const DAY = 86_400_000
const NOW = 1_000 * DAY
const ago = (days: number): string => new Date(NOW - days * DAY).toISOString()

const PLAIN = { [ENVIRONMENT.name]: 'shop', [ENVIRONMENT.retentionSeconds]: String(30 * 86_400) }
const SHORT = { ...PLAIN, [ENVIRONMENT.retentionSeconds]: String(7 * 86_400) }
const ARCHIVE = { ...SHORT, [ENVIRONMENT.archiveBucket]: 'bucket' }
const LIMITED = { ...ARCHIVE, [ENVIRONMENT.keepArchiveSeconds]: String(90 * 86_400) }

type Deployed = readonly [daysAgo: number, variables: Record<string, string>, status?: string]

/** @param deployments newest first */
function setUp(...deployments: Deployed[]) {
  const changes = deployments.map(([days, variables, status], at) => ({
    variables,
    status: status ?? (at === deployments.length - 1 ? 'CREATE_COMPLETE' : 'UPDATE_COMPLETE'),
    deployment: { startedAt: NOW - days * DAY, endedAt: NOW - days * DAY, status: 'UPDATE_COMPLETE' },
    physicalId: 'sweeper',
  }))
  return {
    outbox: { name: 'shop', stack: 'Shop', environment: deployments[0]?.[1] },
    history: async () => ({ changes }),
    functions: async () => ({}),
    table: async () => ({ CreationDateTime: new Date(NOW - (deployments.at(-1)?.[0] ?? 0) * DAY) }),
  }
}

const withoutHistory = (one: Deployed) => ({
  ...setUp(one),
  history: () => Promise.reject(new Error('denied')),
})

it.each([
  ['the range is longer than the retention', setUp([100, PLAIN]), { since: ago(60) }, ago(30)],
  ['a short range is all gone', setUp([100, PLAIN]), { since: ago(60), until: ago(59.99) }, ago(30)],
  ['the range has no start', setUp([100, PLAIN]), { until: ago(1) }, ago(30)],
  ['the retention was shorter', setUp([2, PLAIN], [100, SHORT]), { since: ago(20) }, ago(7)],
  ['the archive was off', setUp([50, ARCHIVE], [100, PLAIN]), { since: ago(60) }, ago(50).slice(0, 13)],
  ['the archive has deleted them', setUp([200, LIMITED]), { since: ago(100) }, ago(97)],
  ["the stack's events cannot be read", withoutHistory([100, PLAIN]), { since: ago(60) }, ago(30)],
])('says since when the events are there if %s', async (_, deployment, flags, time) => {
  expect(await describeDeletedEvents(deployment as never, flags, NOW)).toContain(`from before ${time}`)
})

it.each([
  ['the range began a moment before the retention', setUp([100, PLAIN]), { since: ago(30.01) }],
  ['the outbox is younger than the retention', setUp([20, PLAIN]), { since: ago(60) }],
  ['only its table shows that', withoutHistory([20, PLAIN]), { since: ago(60) }],
  ['the archive has everything', setUp([200, ARCHIVE]), { since: ago(365) }],
  ['the archive still has the range', setUp([200, LIMITED]), { since: ago(96) }],
  ['the history is too long to read', setUp([2, ARCHIVE, 'UPDATE_COMPLETE']), { since: ago(365) }],
  ['no range is named', setUp([100, PLAIN]), {}],
  ['one event is named', setUp([100, PLAIN]), { since: ago(60), event: 'e' }],
])('finds nothing deleted if %s', async (_, deployment, flags) => {
  expect(await describeDeletedEvents(deployment as never, flags, NOW)).toBeUndefined()
})
