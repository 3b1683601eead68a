import { EventBridgeClient } from '@aws-sdk/client-eventbridge'
import { EventBridgeV2Client } from '@aws-sdk/client-eventbridgev2'
import type { Closable } from '../aws/close-connections.js'
import { BUS_CALLS } from '../aws/function-clients.js'
import { CustomBusDestination, type CustomBusDestinationOptions } from './custom-bus-destination.js'
import { isCustomBusArn } from './custom-bus-ids.js'
import { EventBridgeDestination, type EventBridgeDestinationOptions } from './event-bridge-destination.js'
import type { EventDestination } from './event-destination.js'

type DestinationOptions = Omit<CustomBusDestinationOptions, 'client'> &
  Omit<EventBridgeDestinationOptions, 'client'>

interface DestinationWithClient {
  readonly destination: EventDestination
  /** The client that makes all of the destination's calls. */
  readonly client: Closable
}

/** Creates the destination for the relay or the sweeper. The ARN shows whether the bus is classic or custom. */
export function createDestination(options: DestinationOptions): DestinationWithClient {
  if (isCustomBusArn(options.eventBusArn)) {
    const client = new EventBridgeV2Client(BUS_CALLS)
    return { destination: new CustomBusDestination({ ...options, client }), client }
  }
  const client = new EventBridgeClient(BUS_CALLS)
  return { destination: new EventBridgeDestination({ ...options, client }), client }
}
