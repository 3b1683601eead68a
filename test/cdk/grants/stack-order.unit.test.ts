import { App, Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam'
import { defineConsumer } from 'serverless-outbox'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { orderPaid } from '../../support/events.js'
import { type AppState, deploy, listAll, readAttachments } from './attachments.js'

const GRANTS = ['Shop verify', 'Stock verify', 'Shop on call', 'Stock on call']

type Layout = 'import the bus' | "use Stock's bus" | 'declare their order'

/** Two services that consume each other's events. */
function synth(grants: readonly string[], layout: Layout): AppState {
  const app = new App()
  const [shop, stock] = [new Stack(app, 'Shop'), new Stack(app, 'Stock')]
  const ownedBus = layout === "use Stock's bus" ? new EventBus(stock, 'Bus') : undefined
  // As the manual says, the later stack's outbox is created first.
  if (layout === 'declare their order') shop.addStackDependency(stock)
  for (const stack of [shop, stock]) {
    const source = stack.node.id
    const eventBus = ownedBus ?? EventBus.fromEventBusName(stack, 'Bus', 'company')
    const common = { eventBus, monitoring: false } as const
    const verify = grants.includes(`${source} verify`)
    const outbox = new TransactionalOutbox(stack, 'Outbox', { ...common, source, verify })
    if (grants.includes(`${source} on call`))
      outbox.grantOnCall(new Role(stack, 'OnCall', { assumedBy: new AccountRootPrincipal() }))
    const replies = defineConsumer(`In${source}`, { events: [orderPaid], effects: 'transaction' })
    new OutboxConsumer(stack, 'Replies', replies, {
      ...common,
      source: stack === shop ? 'Stock' : 'Shop',
      handler: handlerFunction(stack, 'Handler'),
      inbox: { table: outbox.table },
    })
  }
  return readAttachments(app)
}

const laterFirst = (app: AppState): string[] => [...app.keys()].reverse()

it.each<[Layout, string[]]>([
  ['import the bus', ['Shop', 'Stock']],
  ["use Stock's bus", ['Stock', 'Shop']],
  ['declare their order', ['Stock', 'Shop']],
])(
  'if two services %s, each check and on-call role gets its own policies in both stacks',
  (layout, order) => {
    const app = synth(GRANTS, layout)
    expect([...app.keys()]).toEqual(order)
    expect(deploy(new Map(), app)).toBe('deployed')
    const attachments = listAll(app, 'attachments')
    for (const owner of order)
      for (const home of order)
        for (const kind of ['Verif', 'OnCall'])
          expect(attachments).toContainEqual(
            expect.stringMatching(`^${owner}:\\w*${kind}\\w* ${home}:${kind}`),
          )
    expect(new Set(attachments.map((one) => one.split(' ')[1])).size).toBe(attachments.length)
  },
)

describe.each<Layout>(['import the bus', 'declare their order'])('two services that %s', (layout) => {
  const subsets = GRANTS.reduce<string[][]>(
    (all, grant) => all.flatMap((some) => [some, [...some, grant]]),
    [[]],
  )
  const states = new Map<string, AppState>()

  function stateOf(grants: readonly string[]): AppState {
    const state = states.get(grants.join()) ?? synth(grants, layout)
    states.set(grants.join(), state)
    return state
  }

  it.each(subsets.map((grants) => [grants]))(
    'can add each of %j, and remove it with the later stack first',
    (grants) => {
      const app = stateOf(grants)
      expect(deploy(new Map(), app)).toBe('deployed')
      for (const grant of grants) {
        const without = stateOf(grants.filter((other) => other !== grant))
        expect(deploy(without, app), `add ${grant}`).toBe('deployed')
        expect(deploy(app, without, laterFirst(app)), `remove ${grant}`).toBe('deployed')
      }
    },
  )

  it('cannot remove a check with the earlier stack first', () => {
    const [both, one] = [stateOf(['Shop verify', 'Stock verify']), stateOf(['Shop verify'])]
    expect(deploy(both, one)).toMatch(/deletes what is still attached/)
  })
})
