import {
  DescribeStackEventsCommand,
  DescribeStackResourcesCommand,
  ListStackResourcesCommand,
} from '@aws-sdk/client-cloudformation'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ENVIRONMENT } from '../../../../../lib/environment.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import type { Consumer } from '../../../../commands/shared/deployment/consumer.js'
import { createDeployment } from '../../../../commands/shared/deployment/deployment.js'
import { findLeftovers, type LeftoverSearch } from '../../../../commands/shared/leftovers/find-leftovers.js'

const NOW = Date.parse('2026-11-30T12:00:00Z')
const DAY = 24 * 3_600_000
const QUEUE = 'AWS::SQS::Queue'
const FUNCTION = 'AWS::Lambda::Function'

/** A resource's construct path without slashes, and its name. */
const part = (path: string, name: string, ResourceType = QUEUE) => ({
  LogicalResourceId: `${path}0123ABCD`,
  PhysicalResourceId: name,
  ResourceType,
})
type Part = ReturnType<typeof part>
const as = (ResourceStatus: string) => (one: Part) => ({ ...one, ResourceStatus })
const [retained, created, updated] = [as('DELETE_SKIPPED'), as('CREATE_COMPLETE'), as('UPDATE_COMPLETE')]

function deployment(daysAgo: number, ...events: object[]): object[] {
  const start = { PhysicalResourceId: 'stack', ResourceStatus: 'UPDATE_IN_PROGRESS' }
  return [{ ...start, ResourceStatus: 'UPDATE_COMPLETE' }, ...events, start].map((one) => ({
    ...one,
    StackId: 'stack',
    Timestamp: new Date(NOW - daysAgo * DAY),
  }))
}

const queuesOf = (path: string, name: string): Part[] => [
  part(`${path}Queue`, name),
  part(`${path}UndeliveredQueue`, `${name}-undelivered`),
]
const routeOf = (name: string, queue: string) => ({
  name,
  queueArn: `arn:${queue}`,
  undeliveredArns: [`arn:${queue}-undelivered`],
  patterns: [],
})

/** Each stack's resources, and its pages of events, newest first. */
type Stacks = Record<string, { readonly has?: Part[]; readonly pages: object[][] } | Error>

async function find(stacks: Stacks, search: Partial<LeftoverSearch> = {}) {
  const clients = awsClients({ region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } })
  onTestFinished(clients.close)
  const stackOf = (name: string) => {
    const stack = stacks[name] ?? Object.assign(new Error('No such stack'), { name: 'ValidationError' })
    if (stack instanceof Error) throw stack
    return stack
  }
  const api = mockClient(clients.cloudFormation)
  api
    .on(ListStackResourcesCommand)
    .callsFake(({ StackName }) => ({ StackResourceSummaries: stackOf(StackName).has }))
  api.on(DescribeStackResourcesCommand).resolves({ StackResources: [{ StackName: 'Team' } as never] })
  api.on(DescribeStackEventsCommand).callsFake(({ StackName, NextToken = '0' }) => {
    const [{ pages }, page] = [stackOf(StackName), Number(NextToken)]
    return { StackEvents: pages[page], NextToken: page + 1 < pages.length ? String(page + 1) : undefined }
  })
  const outbox = {
    name: 'outbox',
    tableName: 'table',
    keys: { partitionKey: 'pk' },
    ttlAttribute: 'expiresAt',
    stack: 'Shop',
    sweeperFunctionName: 'sweeper',
    environment: {},
  }
  const found = await findLeftovers({
    deployment: createDeployment(clients, outbox),
    routes: [],
    consumers: [],
    options: {},
    now: NOW,
    ...search,
  })
  const queues = found.leftovers.filter(({ kind }) => kind === 'queue')
  return {
    ...found,
    queues: queues.map(({ name, consumer, isGuess }) => `${name} → ${consumer}${isGuess ? '?' : ''}`),
    calls: api.commandCalls(DescribeStackEventsCommand).length,
  }
}

describe('retained queues', () => {
  it("finds both queues after a change and its rollback, but not the user's own, or one that is in the stack again", async () => {
    const events = [
      ...deployment(
        1,
        retained(part('BooksQueue', 'second.fifo')),
        retained(part('InvoicesQueue', 'invoices')),
      ),
      ...deployment(2, retained(part('BooksQueue', 'first')), retained(part('BooksDeadLetterQueue', 'dead'))),
    ]
    const has = [...queuesOf('Books', 'third'), part('Imported', 'dead')]
    const { queues, leftovers } = await find(
      { Shop: { has, pages: [events] } },
      { routes: [routeOf('Books', 'third')] },
    )
    expect(queues).toEqual(['first → Books', 'second.fifo → Books'])
    expect(leftovers).toHaveLength(2)
  })

  it('follows two renames, and names no successor for a consumer that was only removed', async () => {
    const [books, accounts, ledger] = [
      queuesOf('Books', 'b'),
      queuesOf('Accounts', 'a'),
      queuesOf('Ledger', 'l'),
    ]
    const events = [
      ...deployment(1, ...queuesOf('Mail', 'm').map(retained)),
      ...deployment(2, ...accounts.map(retained), ...ledger.map(created)),
      ...deployment(3, ...books.map(retained), ...accounts.map(created)),
    ]
    const { queues } = await find(
      { Shop: { has: ledger, pages: [events] } },
      { routes: [routeOf('Ledger', 'l')] },
    )
    expect(queues).toEqual(['b → Ledger?', 'a → Ledger?', 'm → undefined'])
  })

  it('knows the queue of a consumer whose ID ends in Queue', async () => {
    const parts = [part('MailQueue', 'm'), part('MailQueueUndeliveredQueue', 'u')]
    expect((await find({ Shop: { pages: [deployment(1, ...parts.map(retained))] } })).queues).toHaveLength(1)
  })

  it("leaves out those of the stack's other outbox", async () => {
    const has = [
      part('OutboxSweeper', 'sweeper', FUNCTION),
      part('OutboxRelayFailureQueue', 'f'),
      part('OutboxTwoRelayFailureQueue', 'g'),
    ]
    const events = deployment(
      1,
      ...[...queuesOf('OutboxMail', 'ours'), ...queuesOf('OutboxTwoMail', 'theirs')].map(retained),
    )
    expect((await find({ Shop: { has, pages: [events] } })).queues).toEqual(['ours → undefined'])
  })
})

it("finds a table that the outbox has left, even if the stack still has it, but not another outbox's", async () => {
  const [ours, theirs] = [part('Sweeper', 'sweeper', FUNCTION), part('TwoSweeper', 'second', FUNCTION)]
  const using = (sweeper: Part, OUTBOX_TABLE_NAME: string) => ({
    ...updated(sweeper),
    ResourceProperties: JSON.stringify({
      Environment: { Variables: { OUTBOX_TABLE_NAME, OUTBOX_SOURCE: 'shop', OUTBOX_RELAY_MAPPING_ID: 'm' } },
    }),
  })
  const events = [
    ...deployment(1, using(ours, 'table'), using(theirs, 'taken')),
    ...deployment(2, using(ours, 'work'), using(theirs, 'theirs')),
    ...deployment(3, using(ours, 'taken')),
  ]
  const has = [ours, theirs, part('Work', 'work', 'AWS::DynamoDB::Table')]
  expect((await find({ Shop: { has, pages: [events] } })).leftovers).toMatchObject([
    { kind: 'table', name: 'work', leftAt: NOW - DAY, sources: ['shop'] },
  ])
})

it("does not rename a former table's source that the outbox still lists", async () => {
  const sweeper = part('Sweeper', 'sweeper', FUNCTION)
  const using = (OUTBOX_TABLE_NAME: string, OUTBOX_SOURCE: string, OUTBOX_ADDITIONAL_SOURCES?: string) => {
    const Variables = {
      OUTBOX_TABLE_NAME,
      OUTBOX_SOURCE,
      OUTBOX_ADDITIONAL_SOURCES,
      OUTBOX_RELAY_MAPPING_ID: 'm',
    }
    return { ...updated(sweeper), ResourceProperties: JSON.stringify({ Environment: { Variables } }) }
  }
  const events = [
    ...deployment(1, using('table', 'shop', '["billing"]')),
    ...deployment(2, using('work', 'billing')),
  ]
  expect((await find({ Shop: { has: [sweeper], pages: [events] } })).leftovers).toMatchObject([
    { kind: 'table', name: 'work', sources: [] },
  ])
})

describe('other stacks', () => {
  const nested = (name: string): Part => part(name, `arn:stack/${name}/1`, 'AWS::CloudFormation::Stack')
  const lost = (name: string) => ({ pages: [deployment(1, ...queuesOf('Mail', name).map(retained))] })

  it('searches nested stacks, also deleted ones, and reports those that it may not read', async () => {
    const events = deployment(1, ...[nested('Deleted'), nested('Forgotten')].map(as('DELETE_COMPLETE')))
    const { queues, unread } = await find({
      Shop: { has: [nested('Live'), nested('Closed')], pages: [events] },
      'arn:stack/Live/1': lost('live'),
      'arn:stack/Deleted/1': lost('deleted'),
      'arn:stack/Closed/1': Object.assign(new Error('denied'), { name: 'AccessDenied' }),
    })
    expect(queues).toEqual(['live → undefined', 'deleted → undefined'])
    expect(unread).toMatchObject([{ place: 'stack Closed' }])
  })

  it("searches a consumer's stack and a named one, and recognises a consumer that has moved", async () => {
    const { queues } = await find(
      { Shop: { pages: [[]] }, Team: lost('team'), Former: lost('former') },
      {
        routes: [routeOf('Mail', 'new')],
        consumers: [{ name: 'Mail', functionName: 'handler' } as Consumer],
        options: { consumerStack: 'Former' },
      },
    )
    expect(queues).toEqual(['former → Mail?', 'team → Mail?'])
  })
})

describe('a consumer with a new name and a new function', () => {
  const former = part('Shipping', 'former', FUNCTION)
  const Variables = {
    OUTBOX_CONSUMER_NAME: 'Shipping',
    [ENVIRONMENT.consumerDeadLetterQueueUrl]: 'dead',
    OUTBOX_INBOX_TABLE_NAME: 'inbox',
    OUTBOX_INBOX_TTL_SECONDS: '60',
  }
  const pages = [
    deployment(1, { ...created(former), ResourceProperties: JSON.stringify({ Environment: { Variables } }) }),
  ]

  it.each([
    ['finds its inbox by its queues', { queue: 'dead' }, ['inbox:Shipping']],
    ["does not take a removed consumer's inbox for its own", {}, []],
    ['finds its inbox by the name that the user gives', { formerName: 'Shipping' }, ['inbox:Shipping']],
    ['never gets an inbox that is in use', { formerName: 'Shipping', has: [former] }, []],
  ])(
    '%s',
    async (_, {
      queue = 'new',
      formerName,
      has,
    }: { queue?: string; formerName?: string; has?: Part[] }, names) => {
      const consumer = {
        name: 'Dispatch',
        deadLetterQueueUrl: queue,
        inbox: { tableName: 'inbox' },
      } as Consumer
      const renamed = formerName === undefined ? undefined : { consumer, formerName }
      const { leftovers } = await find({ Shop: { has, pages } }, { consumers: [consumer], renamed })
      expect(leftovers.map(({ name }) => name)).toEqual(names)
    },
  )
})

describe('a stack with years of events', () => {
  const has = queuesOf('Books', 'now')
  const daily = Array.from({ length: 1_000 }, (_, day) => deployment(day * 2))
  const pages = [...daily, deployment(2_000, retained(part('BooksQueue', 'ancient')))]

  it('is read for 30 pages, unless everything is asked for', async () => {
    expect(await find({ Shop: { has, pages } })).toMatchObject({
      calls: 30,
      cutAt: NOW - 58 * DAY,
      queues: [],
    })
    expect((await find({ Shop: { has, pages } }, { pageLimit: 'all' })).queues).toHaveLength(1)
  })

  it('is read for the last 35 days, however many pages they have', async () => {
    const busy = Array.from({ length: 200 }, (_, page) => deployment(page / 2))
    expect((await find({ Shop: { has, pages: busy } })).calls).toBe(71)
  })

  it("is read on until a recently updated function's earlier name is known", async () => {
    const handler = part('Handler', 'handler', FUNCTION)
    const named = (OUTBOX_CONSUMER_NAME: string) => ({
      ...updated(handler),
      ResourceProperties: JSON.stringify({
        Environment: {
          Variables: {
            OUTBOX_CONSUMER_NAME,
            OUTBOX_INBOX_TABLE_NAME: 'inbox',
            OUTBOX_INBOX_TTL_SECONDS: '60',
          },
        },
      }),
    })
    const events = [
      deployment(0, named('Shipping')),
      ...daily.slice(1, 50),
      deployment(100, named('ShippingConsumer')),
      ...daily.slice(51),
    ]
    const consumer = { name: 'Shipping', functionName: 'handler', inbox: { tableName: 'inbox' } } as Consumer
    expect(
      await find({ Shop: { has: [...has, handler], pages: events } }, { consumers: [consumer] }),
    ).toMatchObject({
      calls: 51,
      leftovers: [{ name: 'inbox:ShippingConsumer', consumer: 'Shipping', leftAt: NOW }],
    })
  })
})
