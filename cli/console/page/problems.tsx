import type { JSX } from 'preact'
import { ageText, plural } from '../../commands/text.js'
import type { ConsoleState, FiringAlarm } from '../console-state.js'
import { type Act, ActionButton } from './action-button.js'

interface ProblemsProps {
  readonly state: ConsoleState
  readonly now: number
  readonly run: Act
}

/** Failed functions, denied calls and firing alarms share a row, so that the events still begin on the first screen. */
export function Problems(props: ProblemsProps): JSX.Element | null {
  const { failures, denials, alarms } = props.state
  if (failures.length + denials.length + alarms.length === 0) return null
  return (
    <div class="problems">
      {failures.length > 0 && <Failures {...props} />}
      {denials.length > 0 && <Denials denials={denials} />}
      {alarms.length > 0 && <Alarms alarms={alarms} />}
    </div>
  )
}

function Failures({ state: { failures }, now, run }: ProblemsProps): JSX.Element {
  return (
    <section class="failures" aria-labelledby="failures">
      <div class="title">
        <h2 id="failures">{plural(new Set(failures.map(({ name }) => name)).size, 'function')} failed</h2>
        <ActionButton run={run} action="clear-failures">
          Clear
        </ActionButton>
      </div>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a long list scrolls, which needs the keyboard's focus */}
      <ul tabIndex={0}>
        {failures.map(({ name, text, count, at, request }) => (
          <li key={`${name} ${text}`}>
            <strong>{name}</strong> <span class="problem">{text}</span>{' '}
            <span class="note">
              {count > 1 && `${count} times, last `}
              {ageText(Math.max(0, Math.round((now - at) / 1_000)))} ago
              {request !== null && `, on ${request}`}
            </span>
          </li>
        ))}
      </ul>
    </section>
  )
}

function Denials({ denials }: { readonly denials: readonly string[] }): JSX.Element {
  return (
    <section class="failures" aria-labelledby="denials">
      <h2 id="denials">{plural(denials.length, 'permission')} denied</h2>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a long list scrolls, which needs the keyboard's focus */}
      <ul tabIndex={0}>
        {denials.map((denial) => (
          <li key={denial} class="problem">
            {denial}
          </li>
        ))}
      </ul>
    </section>
  )
}

function Alarms({ alarms }: { readonly alarms: readonly FiringAlarm[] }): JSX.Element {
  return (
    <section class="alarms" aria-labelledby="alarms">
      <h2 id="alarms">{plural(alarms.length, 'alarm')} firing</h2>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a long list scrolls, which needs the keyboard's focus */}
      <ul tabIndex={0}>
        {alarms.map(({ name, meaning }) => (
          <li key={name}>
            {meaning} <code>{name}</code>
          </li>
        ))}
      </ul>
    </section>
  )
}
