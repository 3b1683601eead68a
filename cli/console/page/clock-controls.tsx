import type { JSX } from 'preact'
import { ageText } from '../../commands/text.js'
import type { ClockMove, EventLine } from '../console-state.js'
import { type Act, ActionButton } from './action-button.js'
import { dateTimeText } from './clock.js'
import { act } from './connection.js'

const STEPS = [
  { text: '1 min', action: 'advance', input: { minutes: 1 } },
  { text: '15 min', action: 'advance', input: { minutes: 15 } },
  { text: '1 h', action: 'advance', input: { minutes: 60 } },
  { text: '1 day', action: 'skip', input: { days: 1 } },
  { text: '1 week', action: 'skip', input: { days: 7 } },
] as const

const MEANWHILE = {
  advance: 'The clock is advancing. Everything that becomes due runs in order.',
  skip: 'The clock is skipping ahead. The alarms are updated at the end.',
} as const

export function ClockSteps({ run }: { readonly run: Act }): JSX.Element {
  return (
    <fieldset class="steps">
      <legend>Advance the clock</legend>
      {STEPS.map(({ text, action, input }) => (
        <ActionButton key={text} run={run} action={action} input={input} meanwhile={MEANWHILE[action]}>
          <span class="sr-only">Advance the clock by </span>
          {text}
        </ActionButton>
      ))}
    </fieldset>
  )
}

interface ClockProgressProps {
  readonly move: ClockMove
  readonly now: number
  readonly isCut: boolean
}

export function ClockProgress({ move: { from, to }, now, isCut }: ClockProgressProps): JSX.Element {
  return (
    <p class="progress">
      {isCut && <span>Slow while EventBridge is cut off</span>}
      <progress aria-label="Time passed" max={to - from} value={now - from} />
      <span class="time">{now < to ? `${ageText(Math.round((to - now) / 1_000))} to go` : 'finishing'}</span>
      {/* The move itself reports how far it got, so this button shows no result. */}
      <button type="button" onClick={() => act('stop-clock')}>
        Stop
      </button>
    </p>
  )
}

/** Shows when a scheduled event is due. Shows nothing for other events. */
export function DueTime({
  line: { eventId, dueAt },
  run,
}: {
  readonly line: EventLine
  readonly run: Act
}): JSX.Element | null {
  if (dueAt === null) return null
  return (
    <span class="note due">
      for {dateTimeText(dueAt)}{' '}
      <ActionButton run={run} action="skip-until-sent" input={{ eventId }} meanwhile={MEANWHILE.skip}>
        Skip until sent
      </ActionButton>
    </span>
  )
}
