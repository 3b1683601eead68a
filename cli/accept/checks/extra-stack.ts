// Deployments that AWS might reject go to an extra stack, so that their failure is a finding and the other checks still run.

import {
  CloudFormationClient,
  CreateStackCommand,
  DeleteStackCommand,
  DescribeStackEventsCommand,
  DescribeStacksCommand,
  UpdateStackCommand,
} from '@aws-sdk/client-cloudformation'
import {
  DeleteSubscriberCommand,
  EventBridgeV2Client,
  paginateListSubscribers,
} from '@aws-sdk/client-eventbridgev2'
import { errorName, isNotFound } from '../../../lib/errors.js'
import { disposable } from '../../commands/shared/aws/disposable.js'
import { CannotRun, type CheckContext, type ClientSettings } from '../check.js'
import { poll } from './context.js'

/** The end of the extra stack's name. The run's clean-up deletes that stack. */
export const EXTRA_STACK = 'race'

export interface Deployed {
  readonly succeeded: boolean
  /** CloudFormation's reasons for the resources that failed. */
  readonly reasons: string
  /** When the last new resource was complete, by AWS's clock. */
  readonly completedAt: number
}

export class ExtraStack {
  /** The stack's name. The names of its subscribers must start with it, so that the clean-up finds them. */
  readonly name: string
  readonly #context: CheckContext
  readonly #api: CloudFormationClient
  #id: string | undefined
  #resources: object = {}
  #deployments = 0

  constructor(context: CheckContext) {
    this.name = `${context.output('StackName')}-${EXTRA_STACK}`
    this.#context = context
    this.#api = context.client(CloudFormationClient)
  }

  /** Deploys these resources in addition to the earlier ones that succeeded. Wait for one call before the next. */
  async add(resources: object): Promise<Deployed> {
    if (this.#id !== undefined && (await this.#finalStatus()).startsWith('ROLLBACK_')) {
      await this.#api.send(new DeleteStackCommand({ StackName: this.#id }))
      await this.#finalStatus()
      this.#id = undefined
    }
    const Resources = { ...this.#resources, ...resources }
    this.#deployments += 1
    const input = {
      StackName: this.name,
      TemplateBody: JSON.stringify({ Resources }),
      ClientRequestToken: `${this.name}-${this.#deployments}`,
    }
    if (this.#id === undefined) this.#id = (await this.#api.send(new CreateStackCommand(input))).StackId
    else await this.#api.send(new UpdateStackCommand(input))

    // A rollback can take minutes, and the finding is known as soon as it begins.
    const succeeded = /^(CREATE|UPDATE)_COMPLETE/.test(
      await this.#statusAfter(/^(CREATE|UPDATE)_IN_PROGRESS$/),
    )
    if (succeeded) this.#resources = Resources
    const { StackEvents = [] } = await this.#api.send(new DescribeStackEventsCommand({ StackName: this.#id }))
    const own = StackEvents.filter(({ LogicalResourceId = '' }) => LogicalResourceId in resources)
    const failed = own.filter(({ ResourceStatus }) => ResourceStatus === 'CREATE_FAILED')
    // A template that fails validation has only the stack's own events.
    const reasons = (failed.length > 0 ? failed : StackEvents).flatMap(
      (event) => event.ResourceStatusReason ?? [],
    )
    return { succeeded, reasons: [...new Set(reasons)].join(' '), completedAt: Number(own[0]?.Timestamp) }
  }

  #finalStatus(): Promise<string> {
    return this.#statusAfter(/_IN_PROGRESS$/)
  }

  async #statusAfter(busy: RegExp): Promise<string> {
    const read = async (): Promise<string> => {
      const { Stacks } = await this.#api.send(new DescribeStacksCommand({ StackName: this.#id }))
      return String(Stacks?.[0]?.StackStatus)
    }
    const status = await poll(this.#context, { within: 150 }, read, (current) => !busy.test(current))
    if (busy.test(status)) throw new CannotRun(`The stack ${this.name} was still in ${status} after 150 s.`)
    return status
  }
}

/** Unlike a check's context, this still works after the run was stopped. */
export interface CleanUpAccount {
  readonly settings: ClientSettings
  readonly pause: (milliseconds: number) => Promise<void>
}

/**
 * Deletes the extra stack's subscribers one at a time. CloudFormation would delete them all at once, and those calls
 * may conflict. A rollback also loses track of subscribers that it could not delete, and a bus that has subscribers
 * cannot be deleted.
 */
export async function deleteExtraSubscribers(
  { Bus: EventBusArn, StackName, Region }: Readonly<Record<string, string>>,
  { settings, pause }: CleanUpAccount,
): Promise<void> {
  using client = disposable(new EventBridgeV2Client(settings))
  const left: (string | undefined)[] = []
  try {
    const NamePrefix = `${StackName}-${EXTRA_STACK}-`
    for await (const { Subscribers = [] } of paginateListSubscribers({ client }, { EventBusArn, NamePrefix }))
      left.push(...Subscribers.map(({ SubscriberArn }) => SubscriberArn))
    for (; left.length > 0; left.shift()) await deleteSubscriber(client, left[0], pause)
  } catch (cause) {
    if (isNotFound(cause)) return
    const commands = left.map(
      (arn) => `\n  aws eventsv2 delete-subscriber --region ${Region} --subscriber-arn ${arn}`,
    )
    throw new Error(
      `The bus may still have subscribers (${errorName(cause)}). Delete them before the stack, with the same profile.${commands.join('')}`,
      { cause },
    )
  }
}

const DELETE_ATTEMPTS = 20

async function deleteSubscriber(
  client: EventBridgeV2Client,
  SubscriberArn: string | undefined,
  pause: CleanUpAccount['pause'],
): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      await client.send(new DeleteSubscriberCommand({ SubscriberArn }))
      return
    } catch (error) {
      if (isNotFound(error)) return
      if (errorName(error) !== 'ConcurrentModificationException' || attempt === DELETE_ATTEMPTS) throw error
    }
    await pause(3000)
  }
}
