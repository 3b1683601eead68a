// Lets the CLI find both buses of an outbox that is migrating from a classic bus to a custom one.
import { isCustomBusArn } from '../../../../lib/destination/custom-bus-ids.js'
import { MIGRATION_BUS_VARIABLE } from '../../../../lib/environment.js'

/** The buses that an outbox's consumers listen to. */
interface OutboxBuses {
  readonly classic?: string
  readonly custom?: string
  /** The value of the `migration` prop. */
  readonly migration?: 'listen' | 'publish'
}

/** Finds the outbox's buses, given the bus that it publishes to and the sweeper's environment. */
export function outboxBuses(outbox: {
  readonly eventBusArn?: string
  readonly environment: Readonly<Record<string, string | undefined>>
}): OutboxBuses {
  const buses = [outbox.eventBusArn, outbox.environment[MIGRATION_BUS_VARIABLE]].flatMap((bus) => bus || [])
  const custom = buses.find(isCustomBusArn)
  const classic = buses.find((bus) => !isCustomBusArn(bus))
  if (custom === undefined || classic === undefined) return { classic, custom }
  return { classic, custom, migration: custom === outbox.eventBusArn ? 'publish' : 'listen' }
}

export function busName(nameOrArn: string): string {
  return nameOrArn.replace(/^arn:.*?:event-bus\//, '')
}

/** A rule's ID begins with its bus as the template gave it, which can be an ARN. */
export function normalizePhysicalId(physicalId: string): string {
  return busName(physicalId).replace(/^default\|/, '')
}
