import { EventBridgeClient } from '@aws-sdk/client-eventbridge'
import { EventBridgeV2Client } from '@aws-sdk/client-eventbridgev2'
import { BUS_CALLS } from '../aws/function-clients.js'
import { CustomBusDestination, type CustomBusDestinationOptions } from './custom-bus-destination.js'
import { isCustomBusArn } from './custom-bus-ids.js'
import { EventBridgeDestination, type EventBridgeDestinationOptions } from './event-bridge-destination.js'
import type { EventDestination } from './event-destination.js'

type DestinationOptions = Omit<CustomBusDestinationOptions, 'client'> &
  Omit<EventBridgeDestinationOptions, 'client'>

/** Creates the destination for the relay or the sweeper. The ARN shows whether the bus is classic or custom. */
export function createDestination(options: DestinationOptions): EventDestination {
  return isCustomBusArn(options.eventBusArn)
    ? new CustomBusDestination({ ...options, client: new EventBridgeV2Client(BUS_CALLS) })
    : new EventBridgeDestination({ ...options, client: new EventBridgeClient(BUS_CALLS) })
}
