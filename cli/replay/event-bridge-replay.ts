import {
  DescribeArchiveCommand,
  DescribeReplayCommand,
  type EventBridgeClient,
  ListArchivesCommand,
  StartReplayCommand,
} from '@aws-sdk/client-eventbridge'
import { paginate } from '../../lib/aws/paginate.js'
import { errorName } from '../../lib/errors.js'
import type { Clock } from '../../lib/util/clock.js'
import { ReplayError } from './replay-plan.js'

export interface EventBridgeReplay {
  readonly client: EventBridgeClient
  /** The replay's name: 1 to 64 characters from `A-Z a-z 0-9 . _ -`. */
  readonly name: string
}

export interface EventBridgeReplayRequest extends EventBridgeReplay {
  readonly archiveArn: string
  readonly eventBusArn: string
  /** ISO 8601, UTC. */
  readonly since: string
  readonly until: string
}

/** https://docs.aws.amazon.com/eventbridge/latest/APIReference/API_StartReplay.html @throws the SDK's error */
export async function startEventBridgeReplay(request: EventBridgeReplayRequest): Promise<void> {
  const { client, name, archiveArn, eventBusArn, since, until } = request
  try {
    await client.send(
      new StartReplayCommand({
        ReplayName: name,
        EventSourceArn: archiveArn,
        EventStartTime: new Date(since),
        EventEndTime: new Date(until),
        Destination: { Arn: eventBusArn },
      }),
    )
  } catch (error) {
    // The name is unique to this replay. If it is taken, a response was lost and the SDK sent the request again.
    if (errorName(error) !== 'ResourceAlreadyExistsException') throw error
  }
}

/** A replay's state, as EventBridge reports it. */
export interface EventBridgeReplayState {
  /** `STARTING`, `RUNNING`, `COMPLETED`, … */
  readonly state: string
  readonly reason: string
  /** The time of the last event that was replayed. ISO 8601, UTC. */
  readonly reached?: string
}

export interface WatchOptions extends EventBridgeReplay {
  readonly clock: Clock
  readonly isInterrupted: () => boolean
  readonly onState: (state: EventBridgeReplayState) => Promise<void>
}

const ACTIVE: readonly string[] = ['STARTING', 'RUNNING', 'CANCELLING']

/** The polling interval. Milliseconds. */
const INTERVAL = 2_000

/**
 * Watches the replay until it ends or the user interrupts. An interruption does not stop the replay.
 * https://docs.aws.amazon.com/eventbridge/latest/APIReference/API_DescribeReplay.html
 *
 * @throws the SDK's error
 */
export async function watchEventBridgeReplay(options: WatchOptions): Promise<EventBridgeReplayState> {
  const { client, name, clock, isInterrupted, onState } = options
  while (true) {
    const {
      State = '',
      StateReason = '',
      EventLastReplayedTime: last,
    } = await client.send(new DescribeReplayCommand({ ReplayName: name }))
    const state: EventBridgeReplayState = {
      state: State,
      reason: StateReason,
      ...(last === undefined ? {} : { reached: last.toISOString() }),
    }
    await onState(state)
    if (!ACTIVE.includes(State) || isInterrupted()) return state
    await clock.sleep(INTERVAL)
  }
}

/** EventBridge's own archive of a bus, as opposed to the outbox's archive in S3. */
export interface EventBridgeArchive {
  readonly name: string
  readonly arn: string
  readonly eventCount: number
  readonly bytes: number
  /** Milliseconds since the epoch. */
  readonly createdAt: number
  /** How long it keeps an event, in milliseconds. */
  readonly retention: number
}

/**
 * Finds the bus's archive with the given name. Without a name, the bus must have exactly one archive.
 * https://docs.aws.amazon.com/eventbridge/latest/APIReference/API_ListArchives.html
 *
 * @throws ReplayError when no archive matches, or several do
 * @throws the SDK's error
 */
export async function eventBridgeArchive(
  client: EventBridgeClient,
  eventBusArn: string,
  name?: string,
): Promise<EventBridgeArchive> {
  const names: string[] = []
  const pages = paginate('NextToken', (NextToken?: string) =>
    client.send(new ListArchivesCommand({ EventSourceArn: eventBusArn, NextToken })),
  )
  for await (const page of pages)
    for (const { ArchiveName } of page.Archives ?? []) if (ArchiveName !== undefined) names.push(ArchiveName)
  if (names.length === 0)
    throw new ReplayError(
      `EventBridge keeps no archive of ${eventBusArn}: set \`eventArchive: ` +
        '{}` on the TransactionalOutbox. Only events sent after that are archived',
    )
  const chosen = names.filter((candidate) => name === undefined || candidate === name)
  const [only] = chosen
  if (only === undefined)
    throw new ReplayError(`Bus ${eventBusArn} has no archive ${name}: it has ${names.join(', ')}`)
  if (chosen.length > 1)
    throw new ReplayError(
      `Bus ${eventBusArn} has several archives: choose one of ${names.join(', ')} with --archive`,
    )
  const {
    ArchiveArn = '',
    EventCount = 0,
    SizeBytes = 0,
    CreationTime,
    RetentionDays = 0,
  } = await client.send(new DescribeArchiveCommand({ ArchiveName: only }))
  return {
    name: only,
    arn: ArchiveArn,
    eventCount: EventCount,
    bytes: SizeBytes,
    createdAt: CreationTime?.getTime() ?? 0,
    retention: RetentionDays * 86_400_000 || Number.POSITIVE_INFINITY,
  }
}
