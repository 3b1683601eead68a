import type { JSX } from 'preact'
import type { DeliveryLine } from '../console-state.js'
import { dateTimeText } from './clock.js'

/** What topics, log groups, state machines and skipped functions would have received. */
export function DeliveryList({ lines }: { readonly lines: readonly DeliveryLine[] }): JSX.Element {
  return (
    <details class="queues deliveries" open>
      <summary>Sent to targets that don't run here ({lines[0]?.number})</summary>
      {lines.map(({ number, at, target, type, input }) => (
        <details key={number}>
          <summary>
            <span class="time">{dateTimeText(at)}</span> {type ?? 'Custom input'} to {target}
          </summary>
          <pre>{input}</pre>
        </details>
      ))}
    </details>
  )
}
