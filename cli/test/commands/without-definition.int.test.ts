// A consumer that was deployed without `defineConsumer` lacks some variables, so these stacks remove them.

import { join } from 'node:path'
import { App, type CfnResource, NestedStack, Stack } from 'aws-cdk-lib'
import { EventBus, type IEventBus } from 'aws-cdk-lib/aws-events'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { systemClock } from '../../../lib/util/clock.js'
import { setUpCliCloud } from '../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../test/support/cli/run-cli.js'
import { awsClients } from '../../commands/shared/aws/clients.js'
import { findOutbox } from '../../commands/shared/aws/find-outbox.js'
import { createDeployment } from '../../commands/shared/deployment/deployment.js'
import { findCheckedConsumers } from '../../commands/verify/checked-consumers.js'
import { useShortPolls } from './erase/short-polls.js'
import { addFunction, defineRepeatable, signIn } from './set-up.js'
import { waitInCloudTime } from './skip-waits.js'

useShortPolls()

const { consumerDefinition, consumerDeadLetterBucket, retryGiveUpSeconds } = ENVIRONMENT
const WITHOUT_RETRIES = [consumerDefinition, consumerDeadLetterBucket, retryGiveUpSeconds]

function removeVariables({ handler }: OutboxConsumer, ...names: readonly string[]): void {
  for (const name of names)
    (handler.node.defaultChild as CfnResource).addPropertyDeletionOverride(`Environment.Variables.${name}`)
}

function subscribe(stack: Stack, eventBus: IEventBus, source: string): OutboxConsumer {
  const handler = addFunction(stack, 'Handler')
  return new OutboxConsumer(stack, 'Crm', defineRepeatable('Crm'), {
    eventBus,
    source,
    handler,
    monitoring: {},
  })
}

const { cloud, folder, write } = await setUpCliCloud({ monitoring: false }, (shop, outbox) => {
  const addStack = (name: string) => new Stack(shop.node.root, name)
  const addOutbox = (name: string) =>
    new TransactionalOutbox(addStack(name), 'Outbox', { source: name.toLowerCase(), monitoring: false })
  const add = (owner: TransactionalOutbox, name: string, scope = Stack.of(owner)) =>
    owner.addConsumer(defineRepeatable(name), { scope, handler: addFunction(scope, `${name}Handler`) })

  add(outbox, 'Mail')
  removeVariables(add(addOutbox('Own'), 'Crm'), ...WITHOUT_RETRIES)
  // These lack only the definition.
  const [parent, mixed] = [addOutbox('Parent'), addOutbox('Mixed')]
  for (const consumer of [
    add(addOutbox('Split'), 'Crm', addStack('Far')),
    add(parent, 'Crm', new NestedStack(Stack.of(parent), 'Child')),
    subscribe(Stack.of(mixed), mixed.eventBus, 'bank'),
  ])
    removeVariables(consumer, consumerDefinition)
  removeVariables(add(addOutbox('Edited'), 'Crm'), consumerDeadLetterBucket)
})

const otherApp = new App({ outdir: join(folder, 'team') })
const team = new Stack(otherApp, 'Team')
const shopBus = EventBus.fromEventBusName(team, 'Bus', cloud.physicalId('Shop/Outbox/EventBus'))
removeVariables(subscribe(team, shopBus, 'shop'), ...WITHOUT_RETRIES)
await cloud.deploy(otherApp.synth().directory)

await write('1')
await cloud.clock.advance('2m')
beforeEach(() => signIn(cloud))
beforeEach(() => waitInCloudTime(cloud))

const run = (stack: string, words: string) =>
  runCli(`${words} --stack ${stack} --endpoint-url ${cloud.endpoint} --region ${cloud.region}`.split(' '))

const SENTENCE =
  'The consumer Crm was deployed without `defineConsumer`, so move it to a definition while you still have serverless-outbox 0.16.0, as CHANGELOG.md describes'
const OF_OTHER_APP =
  'The consumer Crm belongs to another app, which has deployed it without `defineConsumer`. Until that app moves it to a definition, only the command of serverless-outbox 0.16.0 can read it'
const STOPPED = { code: 1, out: '', error: `${SENTENCE}\n` }

describe("a consumer in the outbox's app", () => {
  it.each([
    'status',
    'status --json',
    'history Thing/1',
    'doctor',
    'verify',
    'erase Thing/1 --yes',
    'list --status dead --consumer Crm',
    'show 1 --consumer Crm',
    'redrive --consumer Crm --all --yes',
    'drop --consumer Crm --all --yes',
    'skip Thing/1 --consumer Crm --to 2 --yes',
    'pause --consumer Crm --yes',
    'resume --consumer Crm --yes',
    'recover Crm --yes',
    'replay --aggregate Thing/1 --to Crm --yes',
  ])('stops `%s` with one sentence', async (words) => {
    expect(await run('Own', words)).toEqual(STOPPED)
  })

  describe.each([
    ['in another stack', 'Split'],
    ['in a nested stack', 'Parent'],
    ["of another service's events", 'Mixed'],
    ['in a stack without an outbox', 'Team'],
  ])('%s', (_, stack) => {
    it.each(['status', 'doctor'])('stops `%s`', async (words) => {
      expect(await run(stack, words)).toEqual(STOPPED)
    })
  })

  it('does not keep you from pausing and resuming the outbox', async () => {
    expect((await run('Own', 'pause --yes')).code).toBe(0)
    expect((await run('Own', 'resume --yes')).code).toBe(0)
  })
})

describe("another app's consumer on the same bus", () => {
  const why = expect.stringContaining(OF_OTHER_APP)

  it('is unknown to `status`, which shows the other consumers', async () => {
    const { code, out } = await run('Shop', 'status --json')
    expect(JSON.parse(out).consumers).toMatchObject([
      { name: 'Crm', dead: null, error: OF_OTHER_APP },
      { name: 'Mail', dead: 0, error: null },
    ])
    expect(code).toBe(0)
  })

  it('is unknown to `doctor`, and no problem', async () => {
    const { code, out } = await run('Shop', 'doctor --json')
    expect(JSON.parse(out).findings).toContainEqual({ check: 'consumers', result: 'unknown', what: why })
    expect(code).toBe(0)
  })

  it('is a gap in `history`', async () => {
    const { code, out } = await run('Shop', 'history Thing/1 --json')
    expect(JSON.parse(out)).toMatchObject({ complete: false, events: { length: 1 }, gaps: [why] })
    expect(code).toBe(0)
  })

  it('is unchecked in `verify`, which checks the other consumers', async () => {
    const { out } = await run('Shop', 'verify --json')
    expect(JSON.parse(out).consumers).toMatchObject([
      { name: 'Mail', error: null },
      { name: 'Crm', error: OF_OTHER_APP },
    ])
    expect((await run('Shop', 'verify --consumer Mail')).code).toBe(0)
  })

  it("is not among the app's unchecked consumers, which fail the scheduled check", async () => {
    const { region, endpoint: endpointUrl, clientConfig } = cloud
    const clients = awsClients({ region, endpointUrl, credentials: clientConfig.credentials })
    onTestFinished(clients.close)
    const outbox = await findOutbox(clients, { stack: 'Shop' })
    const context = { clients, outbox, options: {}, clock: systemClock }
    expect(await findCheckedConsumers(context, createDeployment(clients, outbox), 0)).toMatchObject({
      unchecked: [{ name: 'Crm', error: OF_OTHER_APP }],
      uncheckedInApp: [],
    })
  })

  it('is not reached by `erase`', async () => {
    const { code, out } = await run('Shop', 'erase Thing/1 --dry-run --json')
    expect(JSON.parse(out).places).toContainEqual(
      expect.objectContaining({ place: 'consumer Crm', gaps: [why] }),
    )
    expect(code).toBe(1)
  })

  it('stops a command that names it', async () => {
    expect(await run('Shop', 'list --status dead --consumer Crm')).toEqual({
      ...STOPPED,
      error: `${OF_OTHER_APP}\n`,
    })
  })
})

it('reports a consumer with a definition as broken if its function has lost another variable', async () => {
  const { code, out } = await run('Edited', 'doctor')
  expect(out).toContain(
    `Crm is broken. The function of Crm has lost its variable ${consumerDeadLetterBucket}`,
  )
  expect(code).toBe(1)
})
