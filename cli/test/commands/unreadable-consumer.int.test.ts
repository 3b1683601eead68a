// The commands read a consumer's settings from its function's variables, so these stacks remove some.

import { join } from 'node:path'
import { App, type CfnResource, Stack } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { beforeEach, describe, expect, it } from 'vitest'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { setUpCliCloud } from '../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../test/support/cli/run-cli.js'
import { useShortPolls } from './erase/short-polls.js'
import { addFunction, defineRepeatable, signIn } from './set-up.js'
import { waitInCloudTime } from './skip-waits.js'

useShortPolls()

const { consumerDefinition, consumerDeadLetterBucket, retryGiveUpSeconds } = ENVIRONMENT

function removeVariables({ handler }: OutboxConsumer, ...names: readonly string[]): void {
  for (const name of names)
    (handler.node.defaultChild as CfnResource).addPropertyDeletionOverride(`Environment.Variables.${name}`)
}

const { cloud, folder, write } = await setUpCliCloud({ monitoring: false }, (shop, outbox) => {
  const addOutbox = (name: string) =>
    new TransactionalOutbox(new Stack(shop.node.root, name), 'Outbox', {
      source: name.toLowerCase(),
      monitoring: false,
    })
  const add = (owner: TransactionalOutbox, name: string) =>
    owner.addConsumer(defineRepeatable(name), { handler: addFunction(Stack.of(owner), `${name}Handler`) })

  add(outbox, 'Mail')
  removeVariables(add(addOutbox('Edited'), 'Crm'), consumerDeadLetterBucket)
})

const otherApp = new App({ outdir: join(folder, 'team') })
const team = new Stack(otherApp, 'Team')
const eventBus = EventBus.fromEventBusName(team, 'Bus', cloud.physicalId('Shop/Outbox/EventBus'))
const props = { eventBus, source: 'shop', handler: addFunction(team, 'Handler'), monitoring: {} }
const crm = new OutboxConsumer(team, 'Crm', defineRepeatable('Crm'), props)
removeVariables(crm, consumerDefinition, consumerDeadLetterBucket, retryGiveUpSeconds)
await cloud.deploy(otherApp.synth().directory)

await write('1')
await cloud.clock.advance('2m')
beforeEach(() => signIn(cloud))
beforeEach(() => waitInCloudTime(cloud))

const run = (stack: string, words: string) =>
  runCli(`${words} --stack ${stack} --endpoint-url ${cloud.endpoint} --region ${cloud.region}`.split(' '))

const UNREADABLE = `Cannot read the consumer Crm, because its function has no variable ${consumerDefinition}: deploy it with \`defineConsumer\``

describe("another app's consumer that has no definition", () => {
  const why = expect.stringContaining(UNREADABLE)

  it('is unknown to `status`, which shows the other consumers', async () => {
    const { code, out } = await run('Shop', 'status --json')
    expect(JSON.parse(out).consumers).toMatchObject([
      { name: 'Crm', dead: null, error: UNREADABLE },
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
      { name: 'Crm', error: UNREADABLE },
    ])
    expect((await run('Shop', 'verify --consumer Mail')).code).toBe(0)
  })

  it('is not reached by `erase`', async () => {
    const { code, out } = await run('Shop', 'erase Thing/1 --dry-run --json')
    expect(JSON.parse(out).places).toContainEqual(
      expect.objectContaining({ place: 'consumer Crm', gaps: [why] }),
    )
    expect(code).toBe(1)
  })

  it('stops a command that needs its dead letters', async () => {
    expect(await run('Shop', 'list --status dead --consumer Crm')).toMatchObject({ code: 1, error: why })
  })
})

it('reports a consumer with a definition as broken if its function has lost another variable', async () => {
  const { code, out } = await run('Edited', 'doctor')
  expect(out).toContain(
    `Crm is broken. The function of Crm has lost its variable ${consumerDeadLetterBucket}`,
  )
  expect(code).toBe(1)
})
