// Grants and variables name the mapping that the stack created. If someone deletes it, Lambda denies a read of it, and
// also of one that was created in its place. Only a listing shows what exists.

import {
  type EventSourceMappingConfiguration,
  GetEventSourceMappingCommand,
  ListEventSourceMappingsCommand,
} from '@aws-sdk/client-lambda'
import { paginate } from '../../../../lib/aws/paginate.js'
import { isNotFound } from '../../../../lib/errors.js'
import { ATTRIBUTE, OWNER } from '../../../../lib/store/layout.js'
import { ignoreDenials } from '../../denied-reads.js'
import { isDenied } from '../../errors.js'
import type { AwsClients } from './clients.js'
import type { OutboxResources } from './find-outbox.js'

export type Mapping = EventSourceMappingConfiguration
type Clients = Pick<AwsClients, 'lambda'>

/** Narrows a listing. Lambda does not list an alias's mappings with the function. */
export interface MappingFilter {
  readonly FunctionName?: string
  readonly EventSourceArn?: string
}

export const REPLACE_MAPPING =
  'let CloudFormation replace it; see docs/operations.md#replace-a-deleted-mapping'

/** @throws the SDK's error */
export async function listMappings({ lambda }: Clients, filter: MappingFilter): Promise<Mapping[]> {
  const mappings: Mapping[] = []
  const pages = paginate('NextMarker', (Marker?: string) =>
    lambda.send(new ListEventSourceMappingsCommand({ ...filter, Marker })),
  )
  for await (const { EventSourceMappings = [] } of pages) mappings.push(...EventSourceMappings)
  return mappings
}

/** Knows a relay by its filter, so the role need not be able to read the function. */
export function isRelayMapping({ FilterCriteria }: Mapping): boolean {
  const selectsNewRows = ({ Pattern = '' }): boolean =>
    Pattern.includes(ATTRIBUTE.shard) && Pattern.includes(`"${OWNER.relay}#`)
  return (FilterCriteria?.Filters ?? []).some(selectsNewRows)
}

/** Undefined if the mapping is gone. @throws the SDK's error */
export async function readMapping(
  clients: Clients,
  UUID: string,
  filter: MappingFilter,
): Promise<Mapping | undefined> {
  try {
    return await ignoreDenials(() => clients.lambda.send(new GetEventSourceMappingCommand({ UUID })))
  } catch (error) {
    if (isNotFound(error)) return undefined
    if (!isDenied(error)) throw error
    return (await listMappings(clients, filter)).find((mapping) => mapping.UUID === UUID)
  }
}

/** The stack's mapping, or else one that was created in its place. Undefined if there is none. @throws the SDK's error */
export async function findRelayMapping(
  clients: Clients,
  {
    relayMappingId: UUID,
    relayFunctionName: FunctionName,
  }: Pick<OutboxResources, 'relayMappingId' | 'relayFunctionName'>,
): Promise<Mapping | undefined> {
  const own = UUID === undefined ? undefined : await readMapping(clients, UUID, { FunctionName })
  if (own !== undefined || FunctionName === undefined) return own
  const others = await listMappings(clients, { FunctionName })
  return others.find(({ State }) => State !== 'Disabled') ?? others[0]
}
