import { EventBridgeClient } from '@aws-sdk/client-eventbridge'
import { EventBridgeV2Client } from '@aws-sdk/client-eventbridgev2'
import { busCalls } from '../aws/function-clients.js'
import { CustomBusDestination, type CustomBusDestinationOptions } from './custom-bus-destination.js'
import { isCustomBusArn } from './custom-bus-ids.js'
import { EventBridgeDestination, type EventBridgeDestinationOptions } from './event-bridge-destination.js'
import type { EventDestination } from './event-destination.js'

type DestinationOptions = Omit<CustomBusDestinationOptions, 'client'> &
  Omit<EventBridgeDestinationOptions, 'client'>

/** Creates the destination for the relay or the sweeper. The ARN shows whether the bus is classic or custom. */
export function createDestination(options: DestinationOptions): EventDestination {
  const settings = busCalls(options.callTimeout)
  if (isCustomBusArn(options.eventBusArn))
    return new CustomBusDestination({ ...options, client: new EventBridgeV2Client(settings) })
  const client = new EventBridgeClient({ ...settings, cacheMiddleware: true })
  return new EventBridgeDestination({ ...options, client, clientHasTimeout: true })
}
