import type { ComponentChildren, JSX } from 'preact'
import { ageText, plural } from '../../commands/text.js'
import type { OutboxState } from '../console-state.js'
import { type Act, ActionButton } from './action-button.js'

interface PipelineProps {
  readonly outbox: OutboxState
  /** The app has several buses. */
  readonly namesBus: boolean
  readonly now: number
  readonly run: Act
  readonly open: (eventId: string) => void
}

/** Shows an outbox in one row: the stages from the table to the relay, then the sweeper and the dead letters. */
export function Pipeline({ outbox, namesBus, now, run, open }: PipelineProps): JSX.Element {
  const { name, title, table, relay, sweeper, bus, deadLetters } = outbox
  const since = (at: number): string => ageText(Math.max(0, Math.round((now - at) / 1_000)))
  const nothingPending = table.scheduled > 0 ? 'only scheduled events wait' : 'nothing waits to be sent'
  return (
    <section class="outbox" aria-labelledby={`outbox-${name}`}>
      <div>
        <h2 id={`outbox-${name}`} tabIndex={-1}>
          {title}
        </h2>
        {namesBus && <p class="note">to {bus}</p>}
        <div class="buttons">
          <ActionButton run={run} action="poison" input={{ outbox: name }} kind="danger">
            Poison event
          </ActionButton>
          <ActionButton run={run} action="kill" input={{ outbox: name }} kind="danger">
            Kill the relay
          </ActionButton>
        </div>
      </div>
      <div class="pipeline">
        <Stage
          title="Table"
          count={table.pending}
          unit="pending"
          mood={table.pending > 0 ? 'warning' : undefined}
          className="leads-on"
        >
          <p class="note">
            {table.oldestPendingAt === null
              ? nothingPending
              : `the oldest has waited ${since(table.oldestPendingAt)}`}
          </p>
          <p class="note">
            {table.published} published · {table.scheduled} scheduled
          </p>
        </Stage>
        <Stage
          title="Stream"
          count={table.pending - table.retrying - table.tooOld}
          unit="on the way"
          className="leads-on"
        >
          <p class="note">committed, and not yet on the bus</p>
        </Stage>
        <Stage title="Relay" count={relay.sent} unit="sent" mood={relay.running > 0 ? 'busy' : undefined}>
          <p class="note">{relay.failed} killed or failed</p>
          <p class="note">{plural(relay.refused, 'call')} refused</p>
        </Stage>
        <Stage
          title="Sweeper"
          count={sweeper.sent}
          unit="sent"
          mood={sweeper.running > 0 ? 'busy' : undefined}
        >
          <p class="note">{table.retrying} to retry</p>
          {sweeper.refused > 0 && <p class="note">{plural(sweeper.refused, 'call')} refused</p>}
          {table.tooOld > 0 && <p class="note">{table.tooOld} too old for the relay</p>}
          <p class="note">
            {sweeper.lastAt === null ? 'has not run yet' : `ran ${since(sweeper.lastAt)} ago`}
          </p>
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
export function Stage({
  title,
  count,
  unit,
  mood = undefined,
  className = '',
  children,
}: StageProps): JSX.Element {
  return (
    <div class={`stage ${mood ?? ''} ${className}`}>
      <div class="title">
        <h3>{title}</h3>
        <p class="count">
          <strong>{count}</strong> {unit}
        </p>
      </div>
      {children}
    </div>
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
    <Stage
      title="Outbox dead letters"
      count={dead}
      unit="dead"
      mood={dead > 0 ? 'problem' : undefined}
      className="dead-letters"
    >
      <div class="title">
        <p class="note">{notices ?? '–'} in the queue</p>
        {dead > 0 && (
          <ActionButton run={run} action="redrive-all" input={{ outbox }}>
            Redrive all
          </ActionButton>
        )}
      </div>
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
    </Stage>
  )
}
