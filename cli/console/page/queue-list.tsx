import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { QueueLine } from '../console-state.js'

/** SQS moves and expires messages without a call that the console could see, so the open list polls. Milliseconds. */
const POLL_INTERVAL = 1_000

/** Every queue of the app, whether or not it belongs to an outbox. */
export function QueueList({ startsOpen }: { readonly startsOpen: boolean }): JSX.Element {
  const [isOpen, setOpen] = useState(startsOpen)
  const queues = useQueues(isOpen)
  return (
    <details class="queues" open={isOpen} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>Messages in all queues</summary>
      {queues === null && <p class="problem">The queues could not be read.</p>}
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

/** Undefined before the first response, and null after a failed one. */
function useQueues(isShown: boolean): readonly QueueLine[] | null | undefined {
  const [queues, setQueues] = useState<readonly QueueLine[] | null>()
  useEffect(() => {
    let isPolling = isShown
    const poll = async (): Promise<void> => {
      if (!isPolling) return
      setQueues(
        await fetch('/queues')
          .then((response) => (response.ok ? response.json() : null))
          .catch(() => null),
      )
      setTimeout(poll, POLL_INTERVAL)
    }
    void poll()
    return () => {
      isPolling = false
    }
  }, [isShown])
  return queues
}
