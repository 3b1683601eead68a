import { ListMessageMoveTasksCommand, SQSClient, StartMessageMoveTaskCommand } from '@aws-sdk/client-sqs'
import { MAX_ARCHIVE_WAIT } from '../../../lib/archive/archived-event.js'
import { errorName } from '../../../lib/errors.js'
import { ATTRIBUTE, OWNER, REPLAY_MARK } from '../../../lib/store/layout.js'
import { newFence, shardKey, shardOf } from '../../../lib/store/row.js'
import { CannotRun, type Check } from '../check.js'
import { type CommittedEvent, SOURCE } from '../probe/protocol.js'
import { poll, type Shared, shared } from './context.js'
import { delivering, firstEvent } from './delivery.js'
import { arrivalsOf, effectsOf, keyOfEvent, LATER, peek, reaches, readRow, stuck } from './evidence.js'
import { commit, invoke, orFailure, ProbeFailed, prepareAs } from './probe.js'

/** Commits an event with a source that only AWS may use, then a valid event of the same aggregate. */
export const deadLetter: Shared<{ poison: CommittedEvent; next: CommittedEvent[]; notice?: string }> = shared(
  async (context) => {
    await delivering(context)
    // Use the FIFO consumer, because the standard one would hold the valid event back and keep retrying it.
    const aggregate = { aggregateType: 'Fifo', aggregateId: 'poisoned' } as const
    const [poison, ...next] = await commit(
      context,
      'Main',
      { ...aggregate, overwrite: { [ATTRIBUTE.source]: 'aws.reserved' } },
      { ...aggregate, version: 2 },
    )
    return { poison, next, notice: await peek(context, 'MainDeadLetters', poison.eventId) }
  },
)

/** Long enough for a sweep to count the dead letter for its alarm, and for SQS to count its notice for the move. */
const STAYS_DEAD = 100_000

/** The shortest retention is a day, so this row is written as if it had been published long ago. */
const archivedEvent = shared(async (context): Promise<{ event: CommittedEvent; isGone: boolean }> => {
  const aggregateId = 'archived'
  const longAgo = context.clock.now() - 2 * MAX_ARCHIVE_WAIT
  const overwrite = {
    [ATTRIBUTE.status]: 'PUBLISHED',
    [ATTRIBUTE.publishedAt]: new Date(longAgo).toISOString(),
    [ATTRIBUTE.shard]: shardKey(OWNER.archive, context.output('Region'), shardOf('Standard', aggregateId)),
    [ATTRIBUTE.due]: newFence(longAgo),
  }
  const [event] = await commit(context, 'Main', { aggregateId, overwrite })
  const isGone = await poll(
    context,
    LATER,
    async () => (await readRow(context, 'Main', event)) === undefined,
    Boolean,
  )
  return { event, isGone }
})

export const RECOVERY_CHECKS: readonly Check[] = [
  {
    id: 'dead-letter',
    kind: 'requirement',
    assumption:
      'An event that the relay rejects before it reaches EventBridge becomes a dead letter with a notice, and does not block the next one.',
    dependents: ['lib/dead-letter/send-notices.ts', 'lib/delivery/next-step.ts', 'docs/guarantees.md'],
    expected: 'dead, and the next arrived',
    run: async (context) => {
      const { poison, next, notice } = await deadLetter(context)
      if (notice === undefined) return stuck(context, 'Main', poison, 'no notice')
      if (!(await reaches(context, 'Main', poison, 'DEAD'))) return stuck(context, 'Main', poison, 'not dead')
      return (await arrivalsOf(context, next)).length > 0
        ? 'dead, and the next arrived'
        : 'dead, but the next never arrived'
    },
  },
  {
    id: 'redrive',
    kind: 'requirement',
    assumption:
      'SQS can move a notice to the redrive queue, and the repaired event then arrives with its original ID.',
    dependents: ['lib/cdk/redrive.ts', 'lib/dead-letter/redrive.ts', 'docs/operations.md'],
    expected: 'arrived with the same ID',
    run: async (context) => {
      const { client, clock, output } = context
      const { poison, notice } = await deadLetter(context)
      if (notice === undefined) throw new CannotRun('There is no notice to move. See dead-letter.')
      await clock.sleep(STAYS_DEAD)
      await prepareAs(context, 'Redrive', {
        operation: 'UpdateItem',
        input: {
          TableName: output('MainTable'),
          Key: keyOfEvent(poison),
          UpdateExpression: `SET ${ATTRIBUTE.source} = :source`,
          ExpressionAttributeValues: { ':source': SOURCE },
        },
      })
      const SourceArn = output('MainDeadLettersArn')
      try {
        await client(SQSClient).send(
          new StartMessageMoveTaskCommand({ SourceArn, DestinationArn: output('MainRedrivesArn') }),
        )
      } catch (error) {
        // Other errors are about the caller or the connection, and say nothing about the queues.
        if (!/InvalidParameter|UnsupportedOperation/.test(errorName(error))) throw error
        return { actual: 'SQS rejected the move', detail: String(error) }
      }
      if ((await arrivalsOf(context, [poison], LATER)).length > 0) return 'arrived with the same ID'
      const { Results } = await client(SQSClient).send(new ListMessageMoveTasksCommand({ SourceArn }))
      const move = JSON.stringify(Results?.[0], [
        'Status',
        'FailureReason',
        'ApproximateNumberOfMessagesMoved',
      ])
      const { actual, detail } = await stuck(context, 'Main', poison, 'never arrived')
      return { actual, detail: `${detail} The move is ${move}.` }
    },
  },
  {
    id: 'archive',
    kind: 'requirement',
    assumption: 'The sweeper can move an old event from the table to the guarded bucket.',
    dependents: ['lib/sweeper/archiver.ts', 'lib/archive/s3-archive.ts', 'docs/archive.md'],
    expected: 'object written, row deleted',
    run: async (context) => {
      const { isGone } = await archivedEvent(context)
      const replay = await replayed(context)
      if (replay instanceof ProbeFailed) throw replay
      return `${replay ? 'object written' : 'no object'}, row ${isGone ? 'deleted' : 'kept'}`
    },
  },
  {
    id: 'replay',
    kind: 'requirement',
    assumption: 'An operator can replay an archived event, and consumers without `replays` do not get it.',
    dependents: ['cli/replay/targets.ts', 'lib/cdk/bus.ts', 'docs/replay.md'],
    expected: 'marked, and kept from the consumer',
    run: async (context) => {
      const { event } = await archivedEvent(context)
      const replay = await replayed(context)
      if (replay instanceof ProbeFailed) return { actual: 'not sent', detail: replay.message }
      if (!replay) throw new CannotRun('The event is not in the archive. See archive.')
      const [arrival] = await arrivalsOf(context, [event])
      if (arrival === undefined) return 'never arrived'
      if (!arrival.resources.includes(REPLAY_MARK)) return 'not marked'
      if ((await effectsOf(context, [await firstEvent(context)], LATER)).length === 0)
        throw new CannotRun('The consumer gets no events at all. See delivery-cold.')
      const effects = await effectsOf(context, [event], { within: 30, every: 10 })
      return effects.length === 0 ? 'marked, and kept from the consumer' : 'marked, but the consumer got it'
    },
  },
]

/** Replays the archive, and returns whether the event was in it. */
const replayed = shared(async (context): Promise<boolean | ProbeFailed> => {
  const { output } = context
  const { event } = await archivedEvent(context)
  const request = {
    bucket: output('MainArchive'),
    outboxName: output('MainName'),
    eventBusArn: output('MainBus'),
  }
  return orFailure(
    invoke(context, 'Operator', 'replay', request).then((sent) => sent.includes(event.eventId)),
  )
})
