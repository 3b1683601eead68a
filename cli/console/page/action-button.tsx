import type { ComponentChildren, JSX } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'

/** Runs an action and shows its result. @param meanwhile shown while it runs */
export type Act = (action: string, input?: object, meanwhile?: string) => Promise<void>

export interface ActionButtonProps {
  readonly run: Act
  readonly action: string
  readonly input?: object
  /** A message to show while the action runs. */
  readonly meanwhile?: string
  readonly kind?: 'primary' | 'danger'
  readonly children: ComponentChildren
}

/**
 * Runs one action. While it runs, the button ignores clicks but keeps the focus. If the button disappears, as after a
 * redrive, the focus moves to the heading above it. Otherwise keyboard users would start again at the top of the page.
 */
export function ActionButton({
  run,
  action,
  input,
  meanwhile,
  kind,
  children,
}: ActionButtonProps): JSX.Element {
  const [isBusy, setBusy] = useState(false)
  const button = useRef<HTMLButtonElement>(null)
  useLayoutEffect(() => {
    const own = button.current
    return () => {
      if (own !== null && document.activeElement === own)
        own.closest('section')?.querySelector('h2')?.focus({ preventScroll: true })
    }
  }, [])
  const onClick = async (): Promise<void> => {
    if (isBusy) return
    setBusy(true)
    await run(action, input, meanwhile)
    setBusy(false)
  }
  return (
    <button type="button" ref={button} class={kind} aria-disabled={isBusy} onClick={onClick}>
      {children}
    </button>
  )
}
