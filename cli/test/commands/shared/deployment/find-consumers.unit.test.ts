import { ListRulesCommand, ListTargetsByRuleCommand } from '@aws-sdk/client-eventbridge'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished, vi } from 'vitest'
import { LAST_RELEASE, recorded } from '../../../../../test/support/earlier-releases.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import { createDeployment } from '../../../../commands/shared/deployment/deployment.js'
import { findConsumers, namedConsumer } from '../../../../commands/shared/deployment/find-consumers.js'

const outboxOf = (environment: Record<string, string>) => ({
  name: 'outbox',
  tableName: 'table',
  keys: { partitionKey: 'pk' },
  ttlAttribute: 'expiresAt',
  eventBusArn: 'shared',
  environment,
})

function sharedBus() {
  const clients = awsClients({ region: 'us-east-1' })
  onTestFinished(clients.close)
  const rule = (Name: string, Description: string, source: string) => ({
    Name,
    Description,
    EventPattern: JSON.stringify({ source: [source] }),
  })
  mockClient(clients.events)
    .on(ListRulesCommand)
    .resolves({
      Rules: [
        rule('ours', 'Events for the consumer Mail', 'shop'),
        rule('theirs', 'Events for the consumer Mail', 'bank'),
        rule('plain', 'Copies events to a log', 'shop'),
      ],
    })
    .on(ListTargetsByRuleCommand)
    .callsFake(({ Rule }) => ({
      Targets: [
        { Id: 'Added', Arn: 'a log group' },
        { Id: 'Target0', Arn: `queue of ${Rule}`, DeadLetterConfig: { Arn: 'undelivered' } },
      ],
    }))
  return clients
}

it("finds only the consumers of the outbox's source", async () => {
  expect(await findConsumers(createDeployment(sharedBus(), outboxOf({ OUTBOX_SOURCE: 'shop' })))).toEqual({
    routes: [
      {
        name: 'Mail',
        queueArn: 'queue of ours',
        undeliveredArns: ['undelivered'],
        patterns: [{ source: ['shop'] }],
        allPatterns: [{ source: ['shop'] }],
        link: 'subscribed',
      },
    ],
    unread: [],
    stacks: [],
    constructs: [],
    unsearched: [],
  })
})

it("is incomplete if a call for the outbox's own stack fails, and only notes another stack", async () => {
  const error = new Error('Rate exceeded')
  const fail = () => Promise.reject(error)
  const outbox = { ...outboxOf({ OUTBOX_SOURCE: 'shop' }), stack: 'Shop' }
  const deployment = { ...createDeployment(sharedBus(), outbox), stack: fail, alarms: fail }
  const { unread, unsearched } = await findConsumers(deployment, { consumerStack: 'Team' })
  expect(unread).toEqual([{ name: 'stack Shop', error }])
  expect(unsearched.map(({ place }) => place)).toEqual(['stack Team', "other apps' stacks"])
})

it('does not guess between two consumers with one name', async () => {
  await expect(namedConsumer(createDeployment(sharedBus(), outboxOf({})), 'Mail', {})).rejects.toThrow(
    'Several consumers are named Mail: choose one with --consumer-stack <name>',
  )
})

it('recognises the rules that the last release deployed', async () => {
  const Resources = JSON.parse(recorded(LAST_RELEASE, 'resources.json')).stacks.Shop
  const Rules = Object.keys(Resources)
    .filter((id) => Resources[id].Type === 'AWS::Events::Rule')
    .map((Name) => ({ Name, Description: Resources[Name].Properties.Description }))
  const clients = awsClients({ region: 'us-east-1' })
  onTestFinished(clients.close)
  mockClient(clients.events)
    .on(ListRulesCommand)
    .resolves({ Rules })
    .on(ListTargetsByRuleCommand)
    .callsFake(({ Rule }) => ({ Targets: [{ Id: Resources[Rule].Properties.Targets[0].Id, Arn: Rule }] }))
  const { routes } = await findConsumers(createDeployment(clients, outboxOf({})))
  expect(routes.map(({ name }) => name)).toEqual(['Fifo', 'Hold', 'Inbox', 'Standard'])
})

it('reads nothing until it is asked, and each part only once', async () => {
  const clients = sharedBus()
  const send = vi.spyOn(clients.events, 'send')
  const deployment = createDeployment(clients, outboxOf({ OUTBOX_SOURCE: 'shop' }))
  expect(send).not.toHaveBeenCalled()
  await Promise.all([findConsumers(deployment), findConsumers(deployment)])
  // The list of rules, and the targets of the two that take this source.
  expect(send).toHaveBeenCalledTimes(3)
})
