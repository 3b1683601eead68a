// The steps that cause a failure.

import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { jsonResponse } from 'serverless-outbox/local'
import { runAwsCli } from '../../operations/aws-cli.js'
import { killCaller, SWEEPER } from '../../support/cloud/outbox-cloud.js'
import { editRow } from '../../support/cloud/rows.js'
import type { Shop } from './set-up.js'

type Step = (shop: Shop) => unknown
type Fault = Parameters<Shop['cloud']['faults']['inject']>[0]

export const MAIL = 'Shop/Outbox/Mail'

export const steps =
  (...all: Step[]) =>
  async (shop: Shop): Promise<void> => {
    for (const step of all) await step(shop)
  }
export const publish =
  (text = 'late', delaySeconds?: number): Step =>
  (shop) =>
    shop.publish(text, delaySeconds)
export const wait =
  (minutes: number): Step =>
  ({ cloud }) =>
    cloud.clock.advance(minutes * 60_000)
export const inject =
  (fault: Fault): Step =>
  ({ cloud }) =>
    cloud.faults.inject(fault)
export const refuse = (code: string): Step =>
  inject({
    service: 'events',
    operation: 'PutEvents',
    kind: 'partial',
    code,
    entries: ({ Detail }) => String(Detail).includes('"late"'),
  })
export const deny = (caller: string, service: string, operation: string): Step =>
  inject({ service, operation, caller, kind: 'error', code: 'AccessDenied', status: 403 })
/** Shows the keeper letters that are eight days old. Simulating those days would take minutes. */
export const backdateLetters: Step = ({ cloud, keeper }) =>
  cloud.intercept(async ({ caller, operation }, next) => {
    const response = await next()
    if (caller.name !== cloud.logicalId(keeper) || operation !== 'ReceiveMessage') return response
    const backdate = (name: string, value: unknown) =>
      name === 'SentTimestamp' ? String(Number(value) - 8 * 86_400_000) : value
    return jsonResponse(JSON.parse(Buffer.from(response.body).toString(), backdate))
  })
export const denyUploads: Step = (shop) => deny(shop.keeper, 's3', 'PutObject')(shop)
export const unreachable = (queue: string): Step =>
  inject({
    service: 'sqs',
    caller: 'events.amazonaws.com',
    resource: `${MAIL}/${queue}`,
    kind: 'unavailable',
  })
/** A construct's path in the command stands for its physical ID. */
export const aws =
  (command: string): Step =>
  ({ cloud }) =>
    runAwsCli(
      cloud,
      command.split(' ').map((word) => (word.startsWith('Shop/') ? cloud.physicalId(word) : word)),
    )
export const block = (fn: string): Step =>
  aws(`lambda put-function-concurrency --function-name ${fn} --reserved-concurrent-executions 0`)
export const blockKeeper: Step = (shop) => block(shop.keeper)(shop)
export const disable = (mapping: string): Step =>
  aws(`lambda update-event-source-mapping --uuid ${mapping} --no-enabled`)
export const send =
  (queue: string): Step =>
  ({ cloud, queues }) =>
    queues.send(new SendMessageCommand({ QueueUrl: cloud.physicalId(queue), MessageBody: '{}' }))
/** The function dies at its first call to DynamoDB. By then, a sweeper has sent its heartbeat. */
export const crash =
  (fn: string): Step =>
  ({ cloud }) =>
    cloud.intercept(async (call, next) =>
      call.caller.name === cloud.logicalId(fn) && call.service === 'dynamodb'
        ? killCaller(cloud, call)
        : next(),
    )
export const publishEdited =
  (edit: Record<string, string>): Step =>
  async (shop) =>
    editRow(shop, await shop.publish('edited', 1), edit)
export const makeDeadLetter = publishEdited({ obDetail: 'broken' })
export const moveNotices: Step = (shop) => {
  const arn = (id: string) => shop.cloud.attribute(`Shop/Outbox/${id}`, 'Arn')
  return aws(
    `sqs start-message-move-task --source-arn ${arn('DeadLetterQueue')} --destination-arn ${arn('RedriveQueue')}`,
  )(shop)
}

/** Advances the clock to the end of the running sweep, or else of the next one. */
export async function finishSweep({ cloud }: Shop): Promise<void> {
  let hasEnded = false
  cloud.listen({
    onInvocation: ({ kind, functionName }) => {
      hasEnded ||= kind === 'end' && functionName === cloud.physicalId(SWEEPER)
    },
  })
  while (!hasEnded) await cloud.clock.advance('1s')
}
