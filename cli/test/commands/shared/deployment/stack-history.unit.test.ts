import { DescribeStackEventsCommand, ListStackResourcesCommand } from '@aws-sdk/client-cloudformation'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished, vi } from 'vitest'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../../../commands/shared/aws/find-outbox.js'
import { RULE } from '../../../../commands/shared/deployment/deployed-route.js'
import { createDeployment } from '../../../../commands/shared/deployment/deployment.js'
import { FUNCTION, type PageLimit } from '../../../../commands/shared/deployment/stack-history.js'

const DAY = 86_400_000
const NOW = 1_000 * DAY
const PAGES = 200
const StackId = 'arn:stack/Shop/1'

const event = (id: string, ResourceStatus: string = 'UPDATE_COMPLETE') => ({
  LogicalResourceId: id,
  PhysicalResourceId: id,
  ResourceType: id === 'Handler' ? FUNCTION : RULE,
  ResourceStatus,
})

/** Page n has the deployment of n days ago, which updates the handler. `more` adds events to the top of a page. */
function setUp(more: Readonly<Record<number, readonly object[] | undefined>>) {
  const clients = awsClients({ region: 'us-east-1' })
  onTestFinished(clients.close)
  const api = mockClient(clients.cloudFormation)
  api
    .on(ListStackResourcesCommand)
    .callsFake(() => ({ StackResourceSummaries: [event('Handler'), event('Rule')] }))
  api.on(DescribeStackEventsCommand).callsFake(({ NextToken = '1' }) => {
    const page = Number(NextToken)
    const events = [...(more[page] ?? [END]), event('Handler'), event(StackId, 'UPDATE_IN_PROGRESS')]
    return {
      StackEvents: events.map((one) => ({ ...one, StackId, Timestamp: new Date(NOW - page * DAY) })),
      NextToken: page < PAGES ? String(page + 1) : undefined,
    }
  })
  const feedback = { note: vi.fn(), progress: vi.fn() }
  const { history } = createDeployment(clients, {} as OutboxResources, feedback)
  const countCalls = async (pageLimit: PageLimit, stack: string = 'Shop'): Promise<number> => {
    await history(stack, { now: NOW, pageLimit })
    return api.commandCalls(DescribeStackEventsCommand).length
  }
  return { countCalls, feedback }
}

const END = event(StackId)
const UPDATED = [END, event('Rule')]

it('reads no page twice, and says once how to shorten a long read', async () => {
  const { countCalls, feedback } = setUp({})
  expect([await countCalls('glance'), await countCalls('brief')]).toEqual([5, 30])
  expect(feedback.progress).not.toHaveBeenCalled()
  expect(await Promise.all([countCalls('all'), countCalls('all', StackId)])).toEqual([PAGES, PAGES])
  expect(feedback.progress).toHaveBeenCalled()
  expect(feedback.note.mock.calls).toEqual([[expect.stringContaining('stack tag')]])
})

it.each([
  ['to the end if a rule never changed', {}, PAGES],
  ["to the rule's last update before the range", { 45: UPDATED, 60: UPDATED, 70: UPDATED }, 60],
  ['past an update whose parent stack may still have been deploying', { 51: UPDATED, 70: UPDATED }, 70],
  ['past a rollback', { 60: [event(StackId, 'UPDATE_ROLLBACK_COMPLETE'), event('Rule')], 70: UPDATED }, 70],
  ["past a replaced rule's deletion", { 60: [END, event('Rule', 'DELETE_COMPLETE')], 70: UPDATED }, 70],
  [
    'to the state of a rule that was deleted in the range',
    { 5: [END, event('Old', 'DELETE_COMPLETE')], 60: UPDATED, 80: [END, event('Old')] },
    80,
  ],
  [
    'only past the range for a rule that was created in it',
    { 5: [END, event('Rule', 'CREATE_COMPLETE')] },
    53,
  ],
])('for a range of 50 days, reads %s', async (_, more, pages) => {
  expect(await setUp(more).countCalls({ stateAt: NOW - 50 * DAY })).toBe(pages)
})
