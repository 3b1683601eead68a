import type { ComponentChildren, JSX } from 'preact'
import { ageText } from '../../commands/text.js'
import type { LaneState, OutboxState } from '../console-state.js'
import { type Act, ActionButton } from './action-button.js'

interface PipelineProps {
  readonly outbox: OutboxState
  readonly isCut: boolean
  readonly now: number
  readonly run: Act
  readonly open: (eventId: string) => void
}

/** Shows the stages from the table to the consumers, with the sweeper and the dead letters below them. */
export function Pipeline({ outbox, isCut, now, run, open }: PipelineProps): JSX.Element {
  const { name, title, table, relay, sweeper, bus, lanes, deadLetters } = outbox
  const since = (at: number): string => ageText(Math.max(0, Math.round((now - at) / 1_000)))
  return (
    <section aria-labelledby={`outbox-${name}`}>
      <h2 id={`outbox-${name}`} tabIndex={-1}>
        {title}
      </h2>
      <div class="pipeline">
        <Stage
          title="Table"
          count={table.pending}
          unit="pending"
          mood={table.pending > 0 ? 'warning' : undefined}
        >
          <p class="note">
            {table.oldestPendingAt === null
              ? 'nothing is waiting'
              : `the oldest has waited ${since(table.oldestPendingAt)}`}
          </p>
          <dl>
            <dt>published</dt>
            <dd>{table.published}</dd>
            <dt>scheduled</dt>
            <dd>{table.scheduled}</dd>
            <dt>dead</dt>
            <dd>{table.dead}</dd>
          </dl>
        </Stage>
        <Stage title="Stream" count={table.pending - table.retrying - table.tooOld} unit="on the way">
          <p class="note">committed, and not yet on the bus</p>
        </Stage>
        <Stage title="Relay" count={relay.sent} unit="sent" mood={relay.running > 0 ? 'busy' : undefined}>
          <dl>
            <dt>running</dt>
            <dd>{relay.running}</dd>
            <dt>killed or failed</dt>
            <dd>{relay.failed}</dd>
          </dl>
        </Stage>
        <Stage
          title={bus.isCustom ? 'Custom bus' : 'Event bus'}
          count={bus.accepted}
          unit="accepted"
          mood={isCut ? 'problem' : undefined}
        >
          <p class="note">{isCut ? 'EventBridge is cut off' : 'reachable'}</p>
          <dl>
            <dt>calls refused</dt>
            <dd>{bus.refused}</dd>
            {bus.isCustom && (
              <>
                <dt>repeats dropped</dt>
                <dd>{bus.deduplicated}</dd>
              </>
            )}
          </dl>
        </Stage>
        <ul class="lanes" aria-label="Consumers">
          {lanes.map((lane) => (
            <Lane
              key={`${lane.route} ${lane.queue?.name}`}
              lane={lane}
              kind={bus.isCustom ? 'Subscriber' : 'Rule'}
            />
          ))}
          {lanes.length === 0 && (
            <li class="lane">
              {bus.isCustom ? 'The bus has no subscribers.' : 'The bus has no rules with a target.'}
            </li>
          )}
        </ul>
        <Stage
          title="Sweeper"
          count={sweeper.sent}
          unit="sent"
          mood={sweeper.running > 0 ? 'busy' : undefined}
          className="sweeper"
        >
          <p class="note">Runs every minute and sends failed and scheduled events.</p>
          <dl>
            <dt>waiting for it</dt>
            <dd>{table.retrying}</dd>
            {table.tooOld > 0 && (
              <>
                <dt>too old for the relay</dt>
                <dd>{table.tooOld}</dd>
              </>
            )}
            <dt>last run</dt>
            <dd>{sweeper.lastAt === null ? 'not yet' : `${since(sweeper.lastAt)} ago`}</dd>
          </dl>
        </Stage>
        <DeadLetters
          outbox={name}
          deadLetters={deadLetters}
          dead={table.dead}
          now={now}
          run={run}
          open={open}
        />
      </div>
    </section>
  )
}

interface StageProps {
  readonly title: string
  /** The stage's main figure. */
  readonly count: number | string
  readonly unit: string
  readonly mood?: 'busy' | 'warning' | 'problem'
  readonly className?: string
  readonly children?: ComponentChildren
}

/** One stage of the pipeline. */
function Stage({
  title,
  count,
  unit,
  mood = undefined,
  className = 'flow',
  children,
}: StageProps): JSX.Element {
  return (
    <div class={`stage ${mood ?? ''} ${className}`}>
      <h3>{title}</h3>
      <p class="count">
        <strong>{count}</strong> {unit}
      </p>
      {children}
    </div>
  )
}

/** Shows a rule or subscriber, its queue and its consumer. */
function Lane({
  lane: { name, matched, queue, consumer, deadLetters },
  kind,
}: {
  readonly kind: 'Rule' | 'Subscriber'
  readonly lane: LaneState
}): JSX.Element {
  const isBad = (deadLetters ?? 0) > 0
  return (
    <li class={isBad ? 'lane problem' : 'lane'}>
      <h3>{name}</h3>
      <dl>
        <div>
          <dt>{kind}</dt>
          <dd>
            <strong>{matched}</strong> matched
          </dd>
        </div>
        {queue !== null && (
          <div>
            <dt>Queue</dt>
            <dd>
              <strong>{queue.messages ?? '–'}</strong> waiting
            </dd>
          </div>
        )}
        <div>
          <dt>Consumer</dt>
          <dd>{consumer === null ? 'none' : <ConsumerCount {...consumer} />}</dd>
        </div>
      </dl>
      {isBad && <p class="note">{deadLetters} in its own dead-letter queue</p>}
    </li>
  )
}

function ConsumerCount({ consumed, failed }: NonNullable<LaneState['consumer']>): JSX.Element {
  return (
    <>
      <strong>{consumed}</strong> consumed{failed > 0 && `, ${failed} failed`}
    </>
  )
}

interface DeadLettersProps {
  /** The outbox's name. */
  readonly outbox: string
  readonly deadLetters: OutboxState['deadLetters']
  readonly dead: number
  readonly now: number
  readonly run: Act
  readonly open: (eventId: string) => void
}

function DeadLetters(props: DeadLettersProps): JSX.Element {
  const { outbox, deadLetters, dead, now, run, open } = props
  const { notices, rows } = deadLetters
  return (
    <div class={dead > 0 ? 'stage dead-letters problem' : 'stage dead-letters'}>
      <h3>Dead letters</h3>
      <p class="count">
        <strong>{dead}</strong> dead, {notices ?? '–'} in the queue
      </p>
      {dead === 0 && <p class="note">Events that cannot be sent wait here for you, with the reason.</p>}
      {dead > 0 && (
        <ActionButton run={run} action="redrive-all" input={{ outbox }}>
          Redrive all
        </ActionButton>
      )}
      <ul>
        {rows.map(({ eventId, type, errorCode, writtenAt }) => (
          <li key={eventId}>
            <button type="button" class="link" onClick={() => open(eventId)}>
              {type}
            </button>{' '}
            {errorCode}
            {writtenAt !== null && `, ${ageText(Math.max(0, Math.round((now - writtenAt) / 1_000)))} old`}
          </li>
        ))}
      </ul>
    </div>
  )
}
