import type { JSX, TargetedSubmitEvent } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { type History, noEventsText, stateText, versionLabel } from '../../commands/history/history.js'
import type { EventLine, SearchAnswer } from '../console-state.js'
import { type LiveEvent, liveHistory } from '../live-history.js'
import { usePolling } from './connection.js'
import { STATE_TEXT } from './labels.js'

interface SearchProps {
  /** The newest events, whose aggregates the field suggests. */
  readonly lines: readonly EventLine[]
  readonly open: (eventId: string) => void
  /** Closes the opened event, which would otherwise look like the answer to a search that found nothing. */
  readonly close: () => void
}

/** Opens the flow of an event ID or a correlation ID. For an aggregate, it shows what `outbox history` prints. */
export function Search({ lines, open, close }: SearchProps): JSX.Element {
  const [answer, setAnswer] = useState<SearchAnswer | string>('')
  const searches = useRef(0)
  const search = async (event: TargetedSubmitEvent<HTMLFormElement>): Promise<void> => {
    event.preventDefault()
    const text = String(new FormData(event.currentTarget).get('text'))
    searches.current += 1
    const mine = searches.current
    setAnswer('Searching …')
    const found = await fetchAnswer(text)
    if (mine !== searches.current) return
    if (typeof found === 'string') {
      close()
      return setAnswer(found)
    }
    const withEvents = found.histories.filter(({ events }) => events.length > 0)
    // A correlation ID can look like an aggregate. Its flow must not open beside "Found no events".
    setAnswer(found.eventId === null ? found : { ...found, histories: withEvents })
    if (found.eventId !== null) open(found.eventId)
    else if (withEvents.length === 0) close()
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
          answer.histories.map((history) => (
            <Answer
              key={history.outbox}
              found={history}
              before={answer.lines}
              isNamed={answer.histories.length > 1}
              open={open}
            />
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

interface AnswerProps extends Pick<SearchProps, 'open'> {
  readonly found: History
  readonly before: SearchAnswer['lines']
  readonly isNamed: boolean
}

function Answer({ found, before, isNamed, open }: AnswerProps): JSX.Element {
  const aggregate = `${found.aggregateType}/${found.aggregateId}`
  const { answer: now = before } = usePolling<readonly EventLine[]>(
    `/lines?${new URLSearchParams({ aggregate })}`,
  )
  const history = liveHistory(found, { before, now })
  return (
    <>
      {isNamed && <h3>{history.outbox}</h3>}
      {history.events.length === 0 && !history.hasNewer && <p class="empty">{noEventsText(found)}</p>}
      {history.events.map((event) => (
        <Event key={event.eventId} event={event} open={open} />
      ))}
      {history.hasNewer && <p class="gap">{aggregate} has newer events. Search again to see them.</p>}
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

function Event({ event, open }: { readonly event: LiveEvent } & Pick<SearchProps, 'open'>): JSX.Element {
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
            <dt>{'name' in consumer ? consumer.name : consumer.consumer}</dt>
            <dd>
              <span class={`status ${consumer.state}`}>
                {'name' in consumer ? stateText(consumer) : STATE_TEXT[consumer.state]}
              </span>{' '}
              {consumer.note}
            </dd>
          </div>
        ))}
      </dl>
    </article>
  )
}
