import { EventBridgeClient, ListRulesCommand, ListTargetsByRuleCommand } from '@aws-sdk/client-eventbridge'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import { ENVIRONMENT } from '../../../../../lib/environment.js'
import type { AwsClients } from '../../../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../../../commands/shared/aws/find-outbox.js'
import { createDeployment } from '../../../../commands/shared/deployment/deployment.js'
import { readNearMisses } from '../../../../commands/shared/deployment/listening-rules.js'
import { NearMissWatch } from '../../../../console/watch/near-miss-watch.js'

const arnOf = (bus: string) => `arn:aws:events:us-east-1:000000000000:event-bus/${bus}`
const outboxOn = (bus: string, source = 'shop') =>
  ({ eventBusArn: arnOf(bus), environment: { [ENVIRONMENT.source]: source } }) as unknown as OutboxResources
const rule = (Name: string, pattern: object = {}) => ({
  Name,
  EventPattern: JSON.stringify({ source: ['shop'], ...pattern }),
})
const EVENT = { source: 'shop', type: 'Placed', detail: {} }
const WRONG_BUS = 'The rule Mail does not get Placed: it is on the default bus, and the event is not.'

function setUp(onBus: object[], onDefaultBus: object[] = [rule('Mail')], target?: string) {
  const events = new EventBridgeClient({ region: 'us-east-1' })
  const mock = mockClient(events)
  mock.on(ListRulesCommand).callsFake(({ EventBusName }) => ({
    Rules: EventBusName.endsWith('default') ? onDefaultBus : onBus,
  }))
  mock.on(ListTargetsByRuleCommand).callsFake(({ Rule }) => ({ Targets: [{ Id: '1', Arn: target ?? Rule }] }))
  const clients = { events } as unknown as AwsClients
  const read = async (event: object = EVENT) =>
    (await readNearMisses(createDeployment(clients, outboxOn('Bus')), [event])).map(({ text }) => text)
  return { mock, clients, read }
}

it('names a rule on the default bus, but not without an event', async () => {
  const { read } = setUp([rule('Stats')])
  expect(await read()).toEqual([WRONG_BUS])
  expect(await read({ source: 'shop' })).toEqual([])
})

it('is silent if the event is forwarded, or the rule is disabled or names an account', async () => {
  expect(await setUp([rule('Forward')], undefined, arnOf('default')).read()).toEqual([])
  expect(await setUp([], [{ ...rule('Mail'), State: 'DISABLED' }]).read()).toEqual([])
  expect(await setUp([], [rule('Mail', { account: ['111111111111'] })]).read()).toEqual([])
})

it('is silent if another rule brings the event to the same target', async () => {
  const rules = [rule('New'), rule('Old', { source: ['shops'] })]
  expect(await setUp(rules).read()).toHaveLength(2)
  expect(await setUp(rules, undefined, 'one queue').read()).toEqual([])
})

it('loses only the hints that need what it cannot read', async () => {
  const { mock, read } = setUp([rule('Stats'), rule('Typo', { source: ['shops'] })])
  mock.on(ListTargetsByRuleCommand).rejects(new Error('denied'))
  expect(await read()).toEqual([expect.stringContaining('Typo')])
  mock.on(ListRulesCommand).rejects(new Error('denied'))
  expect(await read()).toEqual([])
})

it.each([
  ['other events', { 'detail-type': ['Paid'] }, [WRONG_BUS]],
  ['the event', {}, []],
])('makes only a few calls if 300 rules take %s', async (_, pattern, hints) => {
  const { mock, read } = setUp(Array.from({ length: 300 }, (_, place) => rule(`Rule${place}`, pattern)))
  expect(await read()).toEqual(hints)
  expect(mock.calls().length).toBeLessThan(10)
})

it("knows which sources the cloud's other outboxes publish, and where", async () => {
  const { clients } = setUp([rule('Typo', { source: ['shops'] })])
  const hintsBeside = async (...others: OutboxResources[]) => {
    const watch = new NearMissWatch()
    await watch.follow(clients, [outboxOn('Bus'), ...others])
    const envelope = { source: 'shop', 'detail-type': 'Placed', detail: {} }
    return watch.onEvent({ busName: 'Bus', envelope, detailText: '{}' }).map(({ text }) => text.split(' ')[2])
  }
  expect(await hintsBeside()).toEqual(['Typo', 'Mail'])
  expect(await hintsBeside(outboxOn('default'))).toEqual(['Typo'])
  expect(await hintsBeside(outboxOn('Bus', 'shops'))).toEqual(['Mail'])
})
