import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { App, Stack } from 'aws-cdk-lib'
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam'
import * as constructs from 'serverless-outbox/cdk'
import { LocalCloud } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { SEED } from '../../local/test/support/seed.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { releaseConstructs } from '../support/earlier-releases.js'

/** The operator's role is in a stack of its own. Returns the assembly's folder. */
function synthesise({ TransactionalOutbox }: typeof constructs): string {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const shop = new Stack(app, 'Shop')
  const outbox = new TransactionalOutbox(shop, 'Outbox', { source: 'shop', monitoring: false })
  const role = new Role(new Stack(app, 'Operations'), 'OnCall', { assumedBy: new AccountRootPrincipal() })
  outbox.grantOperate(role)
  outbox.addConsumer('Mail', { events: ['OrderPaid'], handler: handlerFunction(shop) }).grantReplay(role)
  return app.synth().directory
}

/** Does what `cdk deploy --exclusively` does: it ignores the stacks that this one depends on. */
async function deployExclusively(cloud: LocalCloud, assembly: string, stack: string): Promise<void> {
  const copy = `${assembly}-${stack}`
  cpSync(assembly, copy, { recursive: true })
  const manifest = JSON.parse(readFileSync(join(copy, 'manifest.json'), 'utf8'))
  manifest.artifacts[stack].dependencies = [`${stack}.assets`]
  writeFileSync(join(copy, 'manifest.json'), JSON.stringify(manifest))
  await cloud.deploy(copy, { stacks: [stack] })
}

it('the order in docs/upgrading.md upgrades from 0.2.0 and rolls back, where the usual order cannot', async () => {
  const [old, today] = [synthesise(await releaseConstructs('0.2.0')), synthesise(constructs)]
  const cloud = await LocalCloud.start({ assembly: old, seed: SEED })
  onTestFinished(() => cloud.stop())
  const state = () => ({ outputs: cloud.outputs, queue: cloud.physicalId('Shop/Outbox/Mail/Queue') })
  const before = state()

  await cloud.deploy(today)
  expect(state().outputs).not.toEqual(before.outputs)
  await expect(cloud.deploy(old)).rejects.toThrow(/export .* cannot be changed or deleted/)

  await deployExclusively(cloud, old, 'Operations')
  await cloud.deploy(old)
  expect(state()).toEqual(before)
})
