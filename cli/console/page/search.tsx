import type { JSX, TargetedSubmitEvent } from 'preact'
import { useRef, useState } from 'preact/hooks'
import {
  type History,
  type HistoryEvent,
  noEventsText,
  stateText,
  versionLabel,
} from '../../commands/history/history.js'
import type { EventLine, SearchAnswer } from '../console-state.js'

interface SearchProps {
  /** The newest events, whose aggregates the field suggests. */
  readonly lines: readonly EventLine[]
  readonly open: (eventId: string) => void
}

/** Opens the flow of an event ID or a correlation ID. For an aggregate, it shows what `outbox history` prints. */
export function Search({ lines, open }: SearchProps): JSX.Element {
  const [answer, setAnswer] = useState<readonly History[] | string>('')
  const searches = useRef(0)
  const search = async (event: TargetedSubmitEvent<HTMLFormElement>): Promise<void> => {
    event.preventDefault()
    const text = String(new FormData(event.currentTarget).get('text'))
    searches.current += 1
    const mine = searches.current
    setAnswer('Searching …')
    const found = await fetchAnswer(text)
    if (mine !== searches.current) return
    if (typeof found === 'string') return setAnswer(found)
    // A correlation ID can look like an aggregate. Its flow must not open beside "Found no events".
    setAnswer(found.histories.filter(({ events }) => found.eventId === null || events.length > 0))
    if (found.eventId !== null) open(found.eventId)
  }
  return (
    <>
      <form class="search" onSubmit={search}>
        <input
          type="search"
          name="text"
          list="aggregates"
          aria-label="Aggregate, event ID or correlation ID"
          placeholder="Order/42, an event ID or a correlation ID"
          autocomplete="off"
          required
          onInput={({ currentTarget }) => currentTarget.value === '' && setAnswer('')}
        />
        <datalist id="aggregates">
          {[...new Set(lines.map(({ aggregate }) => aggregate))].map((aggregate) => (
            <option key={aggregate} value={aggregate}>
              {aggregate}
            </option>
          ))}
        </datalist>
        <button type="submit">Search</button>
      </form>
      <div class="history" aria-live="polite">
        {typeof answer === 'string' ? (
          <p class="empty">{answer}</p>
        ) : (
          answer.map((history) => (
            <Answer key={history.outbox} history={history} isNamed={answer.length > 1} open={open} />
          ))
        )}
      </div>
    </>
  )
}

/** The answer, or a message that says what went wrong. Never rejects. */
async function fetchAnswer(text: string): Promise<SearchAnswer | string> {
  try {
    const response = await fetch(`/search?${new URLSearchParams({ text })}`)
    // Node refuses an overlong URL by itself, without a body.
    if (response.status === 431) return 'This text is too long. Search for one aggregate or one ID.'
    const answer = await response.json()
    return response.ok ? answer : answer.message
  } catch {
    return 'The local cloud is not responding. Is it still running?'
  }
}

function Answer({
  history,
  isNamed,
  open,
}: { readonly history: History; readonly isNamed: boolean } & Pick<SearchProps, 'open'>): JSX.Element {
  return (
    <>
      {isNamed && <h3>{history.outbox}</h3>}
      {history.events.length === 0 && <p class="empty">{noEventsText(history)}</p>}
      {history.events.map((event) => (
        <Event key={event.eventId} event={event} open={open} />
      ))}
      {[...history.skips, ...history.positions].map(({ note }) => (
        <p key={note}>{note}</p>
      ))}
      {history.gaps.map((gap) => (
        <p key={gap} class="gap">
          {gap}
        </p>
      ))}
    </>
  )
}

function Event({ event, open }: { readonly event: HistoryEvent } & Pick<SearchProps, 'open'>): JSX.Element {
  const { eventId, type, occurredAt, correlationId, status, note, consumers } = event
  return (
    <article>
      <p>
        <button type="button" class="link" onClick={() => open(eventId)}>
          {type}
        </button>{' '}
        {versionLabel(event)}{' '}
        <span class="event-id">
          {occurredAt} {eventId}
          {correlationId !== null && correlationId !== eventId && ` correlationId ${correlationId}`}
        </span>
      </p>
      <dl class="row">
        <div>
          <dt>the outbox</dt>
          <dd>
            <span class={`status ${status}`}>{status}</span> {note}
          </dd>
        </div>
        {consumers.map((consumer, place) => (
          // Two consumers can have the same name.
          <div key={place}>
            <dt>{consumer.name}</dt>
            <dd>
              <span class={`status ${consumer.state}`}>{stateText(consumer)}</span> {consumer.note}
            </dd>
          </div>
        ))}
      </dl>
    </article>
  )
}
