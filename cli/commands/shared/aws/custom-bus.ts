// The CLI's calls to a v2 bus. Only `clients.customBus()` loads this file, so that an outbox on a classic bus
// does not wait for one more SDK client.

import {
  DescribeEventBusCommand,
  DescribeSubscriberCommand,
  EventBridgeV2Client,
  type EventBridgeV2ClientConfig,
  GetResourcePolicyCommand,
  ListSubscribersCommand,
} from '@aws-sdk/client-eventbridgev2'
import { paginate } from '../../../../lib/aws/paginate.js'
import { CustomBusDestination } from '../../../../lib/destination/custom-bus-destination.js'
import type { EventDestination } from '../../../../lib/destination/event-destination.js'
import { isNotFound } from '../../../../lib/errors.js'

export interface Subscriber {
  readonly arn: string
  readonly name: string
  readonly eventBusArn: string
  readonly targetArn: string
  /** `RUNNING`, `STOPPED`, or `REVOKED` by the bus's owner. */
  readonly state: string
}

export interface SubscriberDetails {
  readonly description?: string
  /** The pattern that it matches against an event's source and type. */
  readonly systemFilter?: string
  /** The pattern that it matches against the rest of the event. */
  readonly dataFilter?: string
  /** The queue in which it records what it could not deliver. */
  readonly undeliveredArn?: string
}

/** Every method that reads may throw the SDK's error. */
export class CustomBusApi {
  readonly client: EventBridgeV2Client

  constructor(settings: EventBridgeV2ClientConfig) {
    this.client = new EventBridgeV2Client(settings)
  }

  /** The state is `absent` if the bus does not exist. */
  async describe(EventBusArn: string): Promise<{ readonly state: string; readonly reason?: string }> {
    const bus = await this.client.send(new DescribeEventBusCommand({ EventBusArn })).catch(ignoreNotFound)
    return bus === undefined
      ? { state: 'absent' }
      : { state: bus.State ?? 'unknown', reason: bus.StateReason }
  }

  /** How long the bus keeps an event. Undefined if the bus does not exist. */
  async retentionDays(EventBusArn: string): Promise<number | undefined> {
    const bus = await this.client.send(new DescribeEventBusCommand({ EventBusArn })).catch(ignoreNotFound)
    return bus?.StorageConfiguration?.RetentionPeriodInDays
  }

  /** The text of the bus's policy, if it has one. */
  async policy(ResourceArn: string): Promise<string | undefined> {
    const policy = await this.client.send(new GetResourcePolicyCommand({ ResourceArn })).catch(ignoreNotFound)
    return policy?.PolicyDocument
  }

  /** This account's subscribers, on all buses. With a bus's ARN, its owner gets those of every account on that bus. */
  async subscribers(EventBusArn?: string): Promise<Subscriber[]> {
    const subscribers: Subscriber[] = []
    const pages = paginate('NextToken', (NextToken?: string) =>
      this.client.send(new ListSubscribersCommand({ EventBusArn, NextToken })),
    )
    for await (const { Subscribers = [] } of pages)
      for (const summary of Subscribers)
        subscribers.push({
          arn: summary.SubscriberArn ?? '',
          name: summary.Name ?? '',
          eventBusArn: summary.EventBusArn ?? '',
          targetArn: summary.TargetArn ?? '',
          state: summary.Revoked === true ? 'REVOKED' : (summary.State ?? 'unknown'),
        })
    return subscribers
  }

  async details({ arn }: Subscriber): Promise<SubscriberDetails> {
    const subscriber = await this.client.send(new DescribeSubscriberCommand({ SubscriberArn: arn }))
    const filter = (scope: string): string | undefined =>
      subscriber.FilterConfiguration?.Filters?.find(({ Scope }) => Scope === scope)?.Pattern
    return {
      description: subscriber.Description,
      systemFilter: filter('SYSTEM_METADATA'),
      dataFilter: filter('DATA'),
      undeliveredArn: subscriber.OnFailureConfiguration?.Arn,
    }
  }

  /** Publishes like the relay, but without metrics. */
  destination(options: { eventBusArn: string; name: string; callTimeout: number }): EventDestination {
    return new CustomBusDestination({
      ...options,
      client: this.client,
      telemetry: { count: () => undefined },
    })
  }
}

function ignoreNotFound(error: unknown): undefined {
  if (!isNotFound(error)) throw error
}
