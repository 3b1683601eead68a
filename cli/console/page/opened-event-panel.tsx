import type { JSX } from 'preact'
import { useEffect, useId, useRef, useState } from 'preact/hooks'
import { printableLines } from '../../commands/text.js'
import type { OpenedEvent } from '../console-state.js'
import { type Act, ActionButton } from './action-button.js'
import { clockText } from './clock.js'

export interface OpenedEventPanelProps {
  readonly eventId: string
  /** The event is reloaded whenever this value changes. */
  readonly news: unknown
  readonly run: Act
  readonly close: () => void
}

/** How many lines of a long text are visible at once. */
const MAX_ROWS = 20

/** Shows one event: its history, its detail, its dead-letter notice and its row. */
export function OpenedEventPanel({ eventId, news, run, close }: OpenedEventPanelProps): JSX.Element {
  const [event, setEvent] = useState<OpenedEvent>()
  const [problem, setProblem] = useState<string>()
  const [reads, setReads] = useState(0)
  const heading = useRef<HTMLHeadingElement>(null)
  useEffect(() => {
    heading.current?.focus()
  }, [])
  // The panel is almost empty when it takes the focus, and grows past the end of the screen when the event arrives.
  const isLoaded = event !== undefined
  useEffect(() => {
    if (isLoaded) heading.current?.closest('section')?.scrollIntoView({ block: 'nearest' })
  }, [isLoaded])
  // Reloads the event whenever `news` or `reads` changes.
  useEffect(() => {
    const reading = new AbortController()
    fetch(`/event?${new URLSearchParams({ id: eventId })}`, { signal: reading.signal })
      .then(async (response) => {
        const answer = await response.json()
        setProblem(response.ok ? undefined : answer.message)
        // An unknown event belongs to a local cloud that has since stopped.
        if (response.ok || response.status === 404) setEvent(response.ok ? answer : undefined)
      })
      .catch(() => undefined)
    return () => reading.abort()
  }, [eventId, news, reads])
  const runAndRead: Act = async (action, input) => {
    await run(action, input)
    setReads((before) => before + 1)
  }
  return (
    <section
      class="opened-event"
      aria-labelledby="opened"
      onKeyDown={({ key }) => {
        if (key === 'Escape') close()
      }}
    >
      <div class="heading">
        <h2 id="opened" tabIndex={-1} ref={heading}>
          {event?.line.type ?? 'Event'}
        </h2>
        <button type="button" onClick={close}>
          Close
        </button>
      </div>
      {problem !== undefined && <p class="problem">{problem}</p>}
      {event !== undefined && <Opened event={event} run={runAndRead} />}
    </section>
  )
}

function Opened({ event, run }: { readonly event: OpenedEvent; readonly run: Act }): JSX.Element {
  const { line, journey, row, detail, notice, isRepairable } = event
  const { eventId, status } = line
  return (
    <>
      <p class="event-id">{eventId}</p>
      {status === 'dead' && (
        <div class="buttons">
          {isRepairable && (
            <ActionButton run={run} action="repair" input={{ eventId }} kind="primary">
              Put the brace back
            </ActionButton>
          )}
          <ActionButton run={run} action="redrive" input={{ eventId }}>
            Redrive
          </ActionButton>
        </div>
      )}
      <h3>Journey</h3>
      <ol class="journey">
        {journey.map(({ at, text, isProblem, times }, place) => (
          <li key={`${place} ${text}`} class={isProblem ? 'problem' : undefined}>
            <time dateTime={new Date(at).toISOString()}>
              {clockText(at)}.{String(Math.floor(at) % 1_000).padStart(3, '0')}
            </time>
            <span>
              {text}
              {times > 1 && ` (${times} times)`}
            </span>
          </li>
        ))}
      </ol>
      {notice !== null && <Text title="Notice in the dead-letter queue" text={notice} />}
      {detail !== null && <Text title="Detail" text={detail} />}
      <h3>Row</h3>
      {row.length === 0 ? (
        <p>The row is gone: it expired, or somebody deleted it.</p>
      ) : (
        <dl class="row">
          {row.map(([name, value]) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </div>
          ))}
        </dl>
      )}
    </>
  )
}

/** Shows a long text in a read-only field, so that it can be scrolled by keyboard and copied as a whole. */
function Text({ title, text }: { readonly title: string; readonly text: string }): JSX.Element {
  const id = useId()
  const lines = text.split('\n').length
  return (
    <>
      <h3 id={id}>{title}</h3>
      <textarea
        readOnly
        spellcheck={false}
        aria-labelledby={id}
        rows={Math.min(lines + 1, MAX_ROWS)}
        value={printableLines(text)}
      />
    </>
  )
}
