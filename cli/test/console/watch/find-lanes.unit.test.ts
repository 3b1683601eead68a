import { expect, it } from 'vitest'
import type { AwsClients } from '../../../commands/shared/aws/clients.js'
import { findLanes } from '../../../console/watch/find-lanes.js'

const BUS = `arn:aws:events:us-east-1:000000000000:event-busv2/Bus/${'a'.repeat(25)}`
const QUEUE = 'arn:aws:sqs:us-east-1:000000000000:Mail'

/** A v2 bus with one subscriber, whose queue no function reads. */
const clients = {
  lambda: { send: async () => ({}) },
  customBus: async () => ({
    subscribers: async () => [{ arn: 'subscriber/Mail/1', eventBusArn: BUS, targetArn: QUEUE }],
    client: { send: async () => ({}) },
  }),
} as unknown as AwsClients

it.each(['Subscriber', 'SubscriberFromEarliest', 'FifoSubscriber', 'FifoSubscriberFromEarliest'])(
  'names a lane after the construct that contains its %s',
  async (id) => {
    const lanes = await findLanes(clients, { resources: () => [] }, [BUS], () => `Mail/${id}`)
    expect(lanes.map(({ name }) => name)).toEqual(['Mail'])
  },
)
