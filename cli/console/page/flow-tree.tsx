import { Fragment, type JSX } from 'preact'
import { plural } from '../../commands/text.js'
import type { Flow, FlowEvent, FlowNode, Fold } from '../console-state.js'
import type { Act } from './action-button.js'
import { dateTimeText } from './clock.js'
import { DueTime } from './clock-controls.js'
import { FlowConsumer } from './flow-consumer.js'
import { ConsumerLabel, StatusLabel, shortenUuids } from './labels.js'

interface Navigation {
  readonly openedId: string
  readonly open: (eventId: string) => void
  readonly run: Act
}

/** Shows what caused an event and what it caused, with each consumer's part. */
export function FlowTree({
  flow: { roots, omitted },
  ...navigation
}: Navigation & { readonly flow: Flow }): JSX.Element {
  return (
    <>
      {omitted > 0 && (
        <p class="note">
          This flow is cut short, and leaves out {plural(omitted, 'remembered event')}. Open an event to see
          those around it.
        </p>
      )}
      <ul class="flow" aria-label="Flow">
        {roots.map(({ cause, ...node }) => (
          <Fragment key={node.event.eventId}>
            {cause?.isForgotten === true && (
              <li class="note">
                Caused by <code>{cause.eventId}</code>, which the console has forgotten or never saw:
              </li>
            )}
            {cause?.isForgotten === false && (
              <li class="note">
                <button type="button" class="link" onClick={() => navigation.open(cause.eventId)}>
                  Show the earlier causes
                </button>
              </li>
            )}
            <Node node={node} {...navigation} />
          </Fragment>
        ))}
      </ul>
    </>
  )
}

function Node({
  node: { event, fold, children, omitted },
  ...navigation
}: Navigation & { readonly node: FlowNode }): JSX.Element {
  const { openedId, open, run } = navigation
  if (fold !== undefined) return <FoldedEvents first={event} fold={fold} open={open} />
  const { eventId, type, aggregate, status, writer, isUnmatched, consumers } = event
  return (
    <li>
      <div class="flow-event" aria-current={eventId === openedId}>
        <p class="title">
          <button type="button" class="link" onClick={() => open(eventId)}>
            {type}
          </button>
          <code title={aggregate}>{shortenUuids(aggregate)}</code>
          {writer !== null && <span class="note">by {writer}</span>}
          {(status !== 'published' || consumers.length === 0) && <StatusLabel line={event} />}
          <DueTime line={event} run={run} />
          {isUnmatched && consumers.length === 0 && <span class="note">to no consumer</span>}
        </p>
        {consumers.map((handling) => (
          <FlowConsumer key={handling.consumer} eventId={eventId} handling={handling} />
        ))}
      </div>
      {children.length + omitted > 0 && (
        <ul>
          {children.map((child) => (
            <Node key={child.event.eventId} node={child} {...navigation} />
          ))}
          {omitted > 0 && <li class="note">… {plural(omitted, 'more event')}</li>}
        </ul>
      )}
    </li>
  )
}

type FoldedEventsProps = Pick<Navigation, 'open'> & { readonly first: FlowEvent; readonly fold: Fold }

/** One line for many similar events. It expands to their aggregates, each of which opens its event. */
function FoldedEvents({ first, fold: { events, caused }, open }: FoldedEventsProps): JSX.Element {
  return (
    <li>
      <details class="flow-event fold">
        <summary>
          <strong>
            {events.length} × {first.type}
          </strong>{' '}
          <StatusLabel line={first} />{' '}
          {first.dueAt !== null && <span class="note">for {dateTimeText(first.dueAt)}</span>}
          {first.consumers.map((handling) => (
            <ConsumerLabel key={handling.consumer} handling={handling} />
          ))}{' '}
          {caused > 0 && <span class="note">caused {plural(caused, 'more event')}</span>}
        </summary>
        <div class="affected">
          {events.map(({ eventId, aggregate }) => (
            <button key={eventId} type="button" class="link" title={aggregate} onClick={() => open(eventId)}>
              {shortenUuids(aggregate)}
            </button>
          ))}
        </div>
      </details>
    </li>
  )
}
