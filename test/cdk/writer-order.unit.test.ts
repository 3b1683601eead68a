import { App, CfnCondition, type CfnResource, Duration, Fn, NestedStack, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { Rule } from 'aws-cdk-lib/aws-events'
import { LambdaFunction as FunctionTarget, SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam'
import { Code, type IFunction, Runtime, SingletonFunction } from 'aws-cdk-lib/aws-lambda'
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { OutboxConsumer, TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { defineConsumer } from '../../lib/index.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { orderPaid } from '../support/events.js'

const definitionOf = (name: string) => defineConsumer(name, { events: [orderPaid], effects: 'repeatable' })

/** The stack `Shop` with an outbox, and the function `Writer`, which gets its grant before there is any consumer. */
function setUp(props: TransactionalOutboxProps = {}, context: object = {}) {
  const stack = new Stack(new App({ context: { 'aws:cdk:enable-path-metadata': true, ...context } }), 'Shop')
  const outbox = new TransactionalOutbox(stack, 'Outbox', { source: 'orders', monitoring: false, ...props })
  const writer = handlerFunction(stack, 'Writer')
  outbox.grantReadWrite(writer)
  const consume = (
    name: string,
    handler: IFunction = handlerFunction(stack, `${name}Fn`),
    more: object = {},
  ) => outbox.addConsumer(definitionOf(name), { handler, ...more })
  return { stack, outbox, writer, consume }
}

/** What a function waits for, apart from roles and the outbox's own functions. */
function waits(stack: Stack, id?: string): string[] {
  return allWaits(stack, id).filter((path) => !/Role|\/(Relay|Sweeper)$/.test(path))
}

/** The constructs that a function waits for. `Template` throws on a cycle. */
function allWaits(stack: Stack, id: string = 'Writer'): string[] {
  const { Resources } = Template.fromStack(stack).toJSON()
  const pathOf = (logicalId: string): string =>
    Resources[logicalId].Metadata['aws:cdk:path'].slice(stack.node.path.length + 1).replace(/\/Resource$/, '')
  const own = Object.keys(Resources).find((logicalId) => pathOf(logicalId) === id) ?? expect.unreachable(id)
  return (Resources[own].DependsOn as string[]).map(pathOf).sort()
}

const routeOf = (name: string) => [`Outbox/${name}/Queue/Policy`, `Outbox/${name}/Rule`]

describe('a writer waits for', () => {
  it('the relay and the sweeper, which must know its sources', () => {
    expect(allWaits(setUp().stack)).toEqual(expect.arrayContaining(['Outbox/Relay', 'Outbox/Sweeper']))
  })

  it("each consumer's handler, rule and queue policy, also if synth skips validation", () => {
    const { stack, consume } = setUp()
    consume('Audit')
    consume('Mail')
    ;(stack.node.root as App).synth({ skipValidation: true })
    expect(waits(stack)).toEqual(['AuditFn', 'MailFn', ...routeOf('Audit'), ...routeOf('Mail')])
  })

  it('a subscriber and a rule, while the outbox moves to a v2 bus', () => {
    const { stack, consume } = setUp({ customEventBus: true, migration: 'listen' })
    consume('Mail')
    expect(waits(stack)).toEqual(['MailFn', ...routeOf('Mail'), 'Outbox/Mail/Subscriber'])
  })

  it("the app's own rule and queue policy", () => {
    const { stack, outbox, consume } = setUp()
    const { queue, rule } = addOwnRoute(stack, outbox)
    const handler = handlerFunction(stack, 'MailFn')
    handler.addEventSource(new SqsEventSource(queue, { reportBatchItemFailures: true }))
    consume('Mail', handler, { queue, rule })
    expect(waits(stack)).toEqual(['MailFn', 'OwnQueue/Policy', 'OwnRule'])
  })

  it('a consumer that knows only the bus, but not for one of another source', () => {
    const { stack, outbox } = setUp()
    for (const source of ['orders', 'stock'])
      new OutboxConsumer(stack, source, definitionOf(source), {
        eventBus: outbox.eventBus,
        source,
        handler: handlerFunction(stack, `${source}Fn`),
        monitoring: false,
      })
    expect(waits(stack)).toEqual(['orders/Queue/Policy', 'orders/Rule', 'ordersFn'])
  })

  it("a handler's alias and mapping", () => {
    const { stack, consume } = setUp()
    consume('Mail', handlerFunction(stack, 'MailFn').addAlias('live'))
    expect(waits(stack)).toEqual(['MailFn', 'MailFn/Aliaslive', 'Outbox/Mail/Mapping', ...routeOf('Mail')])
  })

  it('a handler that has the same role', () => {
    const { stack, writer, consume } = setUp()
    consume('Mail', handlerFunction(stack, 'MailFn', { role: writer.role }))
    expect(waits(stack)).toEqual(['MailFn', ...routeOf('Mail')])
  })
})

describe('the function waits if the grantee is', () => {
  it.each<[string, (stack: Stack) => IFunction, string]>([
    ['its alias', (stack) => handlerFunction(stack, 'Api').addAlias('live'), 'Api'],
    ['its version', (stack) => handlerFunction(stack, 'Api').currentVersion, 'Api'],
    [
      'a singleton',
      (stack) => {
        const code = Code.fromInline('exports.handler = async () => {}')
        const props = { uuid: 'One', runtime: Runtime.NODEJS_26_X, handler: 'index.handler', code }
        return new SingletonFunction(stack, 'Api', props)
      },
      'SingletonLambdaOne',
    ],
  ])('%s', (_, grantee, id) => {
    const { stack, outbox, consume } = setUp()
    consume('Mail')
    outbox.grantWrite(grantee(stack))
    expect(waits(stack, id)).toEqual(['MailFn', ...routeOf('Mail')])
  })
})

describe('a handler that publishes', () => {
  it('waits for every rule and for the handlers that only consume, and a plain writer waits for it', () => {
    const { stack, outbox, consume } = setUp()
    for (const name of ['Pay', 'Ship']) outbox.grantWrite(consume(name).handler)
    consume('Mail')
    const routes = ['Mail', 'Pay', 'Ship'].flatMap(routeOf)
    expect(waits(stack, 'PayFn')).toEqual(['MailFn', ...routes])
    expect(waits(stack, 'ShipFn')).toEqual(['MailFn', ...routes])
    expect(waits(stack)).toEqual(['MailFn', ...routes, 'PayFn', 'ShipFn'])
  })

  it.each([true, false])(
    "to a second outbox closes no cycle with that outbox's handler (version hashes leave out `DependsOn`: %s)",
    (isRecognized) => {
      const { stack, outbox, consume } = setUp(
        {},
        { '@aws-cdk/aws-lambda:recognizeVersionProps': isRecognized },
      )
      const second = new TransactionalOutbox(stack, 'Second', { source: 'stock', monitoring: false })
      const [pay, stock] = [handlerFunction(stack, 'PayFn'), handlerFunction(stack, 'StockFn')]
      consume('Stock', stock.addAlias('live'))
      second.addConsumer(definitionOf('Pay'), { handler: pay.addAlias('live') })
      outbox.grantWrite(pay)
      second.grantWrite(stock)
      expect(waits(stack, 'PayFn')).toContain('StockFn/Aliaslive')
      expect(waits(stack, 'StockFn')).toEqual(['Second/Pay/Queue/Policy', 'Second/Pay/Rule'])
    },
  )
})

describe('a writer leaves out what would close a cycle', () => {
  it('if a handler has its name', () => {
    const { stack, writer, consume } = setUp()
    consume('Mail', handlerFunction(stack, 'MailFn', { environment: { WRITER: writer.functionName } }))
    expect(waits(stack)).toEqual(routeOf('Mail'))
  })

  it("if a handler's role may invoke it", () => {
    const { stack, writer, consume } = setUp()
    writer.grantInvoke(consume('Mail').handler)
    expect(waits(stack)).toEqual(routeOf('Mail'))
  })

  it("if it is a target of a consumer's rule", () => {
    const { stack, writer, consume } = setUp()
    consume('Audit')
    consume('Mail').rule.addTarget(new FunctionTarget(writer))
    expect(waits(stack)).toEqual(['AuditFn', 'MailFn', ...routeOf('Audit')])
  })

  it('if the app deploys it first', () => {
    const { stack, writer, consume } = setUp()
    const consumer = consume('Mail')
    for (const part of [consumer, consumer.handler]) part.node.addDependency(writer)
    expect(waits(stack)).toEqual([])
  })

  it('if a handler refers to it through a nested stack', () => {
    const { stack, writer, consume } = setUp()
    const nested = new NestedStack(stack, 'Nested')
    const proxy = handlerFunction(nested, 'Proxy', { environment: { WRITER: writer.functionName } })
    consume('Mail', handlerFunction(stack, 'MailFn', { environment: { PROXY: proxy.functionName } }))
    expect(waits(stack)).toEqual(routeOf('Mail'))
  })
})

it('a writer does not wait for a handler that a condition may leave out', () => {
  const { stack, consume } = setUp()
  const { cfnOptions } = consume('Mail').handler.node.defaultChild as CfnResource
  cfnOptions.condition = new CfnCondition(stack, 'IsOn', {
    expression: Fn.conditionEquals(stack.region, 'x'),
  })
  expect(waits(stack)).toEqual(routeOf('Mail'))
})

it.each<[string, (shop: Stack) => Stack]>([
  ['a nested stack', (shop) => new NestedStack(shop, 'Team')],
  ['another stack', (shop) => new Stack(shop.node.root, 'Team')],
])('with a consumer in %s, only a writer in that stack waits for it', (_, makeStack) => {
  const { stack, outbox, consume } = setUp()
  const team = makeStack(stack)
  consume('Mail', handlerFunction(team, 'MailFn'))
  outbox.grantWrite(handlerFunction(team, 'Writer'))
  expect(waits(stack)).toEqual([])
  expect(stack.dependencies).toEqual([])
  expect(waits(team)).toEqual(['Mail/Queue/Policy', 'Mail/Rule', 'MailFn'])
})

it('a granted role waits for nothing', () => {
  const { stack, outbox, consume } = setUp()
  outbox.grantWrite(new Role(stack, 'Task', { assumedBy: new ServicePrincipal('ecs-tasks.amazonaws.com') }))
  consume('Mail')
  const { Resources } = Template.fromStack(stack).toJSON()
  const ofRole = Object.keys(Resources).filter((id) => id.startsWith('Task'))
  expect(ofRole.map((id) => Resources[id].DependsOn)).toEqual([undefined, undefined])
})

function addOwnRoute(stack: Stack, { eventBus }: TransactionalOutbox): { queue: Queue; rule: Rule } {
  const deadLetterQueue = {
    queue: new Queue(stack, 'OwnLetters', { retentionPeriod: Duration.days(14) }),
    maxReceiveCount: 1_000,
  }
  const queue = new Queue(stack, 'OwnQueue', { deadLetterQueue })
  const targets = [new SqsQueue(queue, { deadLetterQueue: new Queue(stack, 'OwnUndelivered') })]
  return {
    queue,
    rule: new Rule(stack, 'OwnRule', { eventBus, eventPattern: { source: ['orders'] }, targets }),
  }
}
