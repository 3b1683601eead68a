import { type HandlerStage, showCommand } from './handler-stage.js'
import { runCommand } from './operator.js'

const SHIPPING = ['--consumer', 'shipping']

/** Loses one order's payment without an alarm, and repairs that. @throws Error if `verify` does not find it */
export async function runLoss(stage: HandlerStage): Promise<void> {
  const { cloud, client, operator, progress, outputs } = stage
  progress.print(
    '\nSomeone pauses shipping and purges its queue, with a payment in it. No alarm can see that:',
  )
  await runCommand(cloud, 'Orders', ['pause', ...SHIPPING, '--yes'])
  await client.pay(await client.place())
  await cloud.clock.advance('1m')
  await operator.purge(outputs['ShippingQueueUrl'] ?? '')
  await runCommand(cloud, 'Orders', ['resume', ...SHIPPING, '--yes'])
  await cloud.clock.advance('1m')
  const text = await showCommand(stage, ['verify', ...SHIPPING, '--resend', '--yes'])
  if (!text.includes(' 1 MISSING')) throw new Error('Expected `verify` to find one missing event')
  await cloud.clock.advance('1m')
}

/** @throws Error if an event is missing */
export async function runVerify(stage: HandlerStage): Promise<void> {
  stage.progress.print(
    '\nYou can check your own app in the same way. Audit has no inbox, so it can prove nothing:',
  )
  await showCommand(stage, ['verify'])
}
