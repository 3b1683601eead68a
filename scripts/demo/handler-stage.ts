import type { LocalCloud } from 'serverless-outbox/local'
import type { Operator } from './operator.js'
import { runCommand } from './operator.js'
import type { OrdersClient } from './orders-client.js'
import type { DemoResult, Progress } from './output.js'

export interface HandlerStage {
  readonly cloud: LocalCloud
  readonly client: OrdersClient
  readonly operator: Operator
  readonly progress: Progress
  readonly outputs: Readonly<Record<string, string>>
}

/** Longer than the longest wait between two tries. */
const MAX_WAIT_MINUTES = 20

const CONSUMER = ['--consumer', 'notifications']

/** Makes some orders' emails fail. The last one has a bad address, and the others are sent during an outage. */
export async function runFailingHandler(
  stage: HandlerStage,
  orders: number,
): Promise<Pick<DemoResult, 'retried' | 'rejected'>> {
  return {
    retried: orders > 1 ? await runMailOutage(stage, orders - 1) : 0,
    rejected: orders > 0 ? await runBadAddress(stage) : 0,
  }
}

/** Returns how many mails went out after the outage. @throws Error if an event became a dead letter */
async function runMailOutage(stage: HandlerStage, orders: number): Promise<number> {
  const { cloud, client, operator, progress, outputs } = stage
  const before = await countMails(stage)
  progress.print(`\nThe mail service goes down for a simulated hour, and ${orders} more orders are paid.`)
  const end = cloud.faults.inject({
    service: 'sqs',
    resource: outputs['MailQueueUrl'],
    caller: 'Orders/Notifications/Function',
    kind: 'unavailable',
  })
  for (let order = 0; order < orders; order += 1) await client.pay(await client.place())
  await cloud.clock.advance('1h')
  const waiting = await operator.depth(outputs['NotificationsQueueUrl'] ?? '')
  const dead = await operator.depth(cloud.physicalId('Orders/Notifications/Consumer/DeadLetterQueue'))
  progress.print(
    `  The handler keeps trying, with growing waits: ${waiting} events wait, and ${dead} are dead letters.`,
  )
  if (dead > 0) throw new Error('Events died while the mail service was down')
  end()
  let waited = 0
  for (; waited < MAX_WAIT_MINUTES && (await countMails(stage)) < before + orders; waited += 1)
    await cloud.clock.advance('1m')
  const sent = (await countMails(stage)) - before
  progress.print(
    `The mail service is back. ${waited} min later, ${sent} mails are sent. Nobody had to do anything.`,
  )
  return sent
}

/** Returns 1 if the dead letter showed its reason and the redrive sent the mail, else 0. */
async function runBadAddress(stage: HandlerStage): Promise<number> {
  const { cloud, client, operator, progress, outputs } = stage
  const before = await countMails(stage)
  const orderId = await client.place()
  const setAddress = (address: string): Promise<void> =>
    operator.create({ pk: `ORDER#${orderId}`, address }, outputs['AddressTableName'])
  progress.print(
    "\nSupport mistypes an order's email address. No retry can fix that, so the handler gives up at once:",
  )
  await setAddress('ada.example.com')
  await client.pay(orderId)
  await cloud.clock.advance('1m')
  const listed = await showCommand(stage, ['list', ...CONSUMER, '--status', 'dead'])
  progress.print('Support corrects the address, and an operator redrives the event:')
  await setAddress('ada@example.com')
  await showCommand(stage, ['redrive', ...CONSUMER, '--all', '--yes'])
  await cloud.clock.advance('1m')
  const isSent = (await countMails(stage)) === before + 1
  progress.print(isSent ? 'The mail is sent.' : 'The mail was not sent.')
  return isSent && listed.includes('AddressRejected') ? 1 : 0
}

/** Runs a command, and shows it with its output. @throws Error if it fails */
export async function showCommand(
  { cloud, progress }: HandlerStage,
  args: readonly string[],
): Promise<string> {
  const { code, lines } = await runCommand(cloud, 'Orders', args)
  const text = [`$ outbox ${args.join(' ')}`, ...lines].join('\n')
  progress.print(`\n${text.replaceAll(/^/gm, '    ')}\n`)
  if (code !== 0) throw new Error(`The command ended with exit code ${code}`)
  return text
}

function countMails({ operator, outputs }: HandlerStage): Promise<number> {
  return operator.depth(outputs['MailQueueUrl'] ?? '')
}
