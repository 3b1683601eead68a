import { useEffect, useState } from 'preact/hooks'
import type { ActionAnswer, ConsoleState } from '../console-state.js'

interface LiveConsole {
  /** Undefined until the first state arrives. */
  readonly state: ConsoleState | undefined
  readonly isConnected: boolean
}

/**
 * The newest state. A hidden page closes its connection, because a browser allows only six per origin and a seventh tab
 * would hang.
 */
export function useConsoleState(): LiveConsole {
  const [state, setState] = useState<ConsoleState>()
  const [isConnected, setConnected] = useState(true)
  useEffect(() => {
    let source: EventSource | undefined
    const follow = (): void => {
      source?.close()
      source = undefined
      if (document.hidden) return
      source = new EventSource('/state')
      source.onmessage = ({ data }) => {
        setState(JSON.parse(data))
        setConnected(true)
      }
      // The browser reconnects automatically.
      source.onerror = () => setConnected(false)
    }
    follow()
    document.addEventListener('visibilitychange', follow)
    return () => {
      document.removeEventListener('visibilitychange', follow)
      source?.close()
    }
  }, [])
  return { state, isConnected }
}

export interface Outcome {
  readonly message: string
  readonly isProblem: boolean
}

/** Runs an action on the server. Never rejects. */
export async function act(action: string, input: object = {}): Promise<Outcome> {
  try {
    const response = await fetch(`/actions/${action}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(input),
    })
    const { message }: ActionAnswer = await response.json()
    return { message, isProblem: !response.ok }
  } catch {
    return { message: 'The local cloud is not responding. Is it still running?', isProblem: true }
  }
}
