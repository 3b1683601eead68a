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

/**
 * Verifies the consumers that have an inbox. Audit has none, so the demo counts the events in audit's table instead.
 * @throws Error unless `verify` accounts for every event
 */
export async function runVerify(stage: HandlerStage): Promise<void> {
  stage.progress.print(
    '\nDid anything get lost? `verify` compares the published events with each inbox, as it can in your app:',
  )
  for (const consumer of ['shipping', 'notifications']) {
    const text = await showCommand(stage, ['verify', '--consumer', consumer])
    // The exit code is not enough, because it is also 0 if `verify` cannot tell.
    if (!text.includes('Every published event is accounted for.'))
      throw new Error(`Expected \`verify\` to account for every event of ${consumer}`)
  }
}
