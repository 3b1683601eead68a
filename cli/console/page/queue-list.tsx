import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { QueueLine } from '../console-state.js'
import { usePolling } from './connection.js'

/** Every queue of the app, whether or not it belongs to an outbox. */
export function QueueList({ startsOpen }: { readonly startsOpen: boolean }): JSX.Element {
  const [isOpen, setOpen] = useState(startsOpen)
  // SQS moves and expires messages without a call that the console could see.
  const { answer: queues, problem } = usePolling<readonly QueueLine[]>('/queues', isOpen)
  return (
    <details class="queues" open={isOpen} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>Messages in all queues</summary>
      {problem !== undefined && <p class="problem">The queues could not be read.</p>}
      {queues?.length === 0 && <p>The app has no queues.</p>}
      <dl>
        {queues?.map(({ name, messages }) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{messages ?? 'deleted'}</dd>
          </div>
        ))}
      </dl>
    </details>
  )
}
