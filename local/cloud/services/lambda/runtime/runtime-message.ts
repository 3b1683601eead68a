/** The settings that a worker starts with. */
export interface RuntimeSettings {
  /** Folder of the function's code, Lambda's `/var/task`. */
  readonly taskRoot: string
  /** Folder of its layers, Lambda's `/opt`. Absent for a function that has no layers and runs from its asset's folder. */
  readonly optRoot?: string
  /** Where to look for the AWS SDK that Lambda's runtime includes. A function gets a package from it if Node finds none. */
  readonly sdkFolders: readonly string[]
  /** The `Handler` property: `index.handler`, `folder/file.namespace.handler`. */
  readonly handler: string
  /** The major version of the function's runtime, such as 26. */
  readonly nodeVersion: number
  readonly functionName: string
  readonly functionVersion: string
  readonly memoryLimitInMB: string
  readonly logGroupName: string
  readonly logStreamName: string
  /** What happens to calls to other machines. */
  readonly outsideCalls: 'refused' | 'fake' | 'real'
  /** The offset of the local cloud's clock from real time, shared with the main thread. */
  readonly clockOffset: SharedArrayBuffer
  /** One shared Int32: the number of this worker's calls that are being held. */
  readonly heldCalls: SharedArrayBuffer
  /** One shared Int32: how many invocations were sent to this worker. A frozen worker waits for it to change. */
  readonly invocations: SharedArrayBuffer
}

/** From the service to the worker. */
export type ServiceMessage =
  | InvokeMessage
  | OutsideAnswer
  /** The clock moved forward, so timers may be due. */
  | { readonly kind: 'jumped' }
  /** Asks for an `idle` message once the worker is only waiting. That also answers all earlier probes. */
  | { readonly kind: 'probe'; readonly id: number }

export interface InvokeMessage {
  readonly kind: 'invoke'
  readonly requestId: string
  readonly functionArn: string
  /** The payload is JSON text, because a function must not share objects with its caller. */
  readonly payload: string
  /** Milliseconds since the epoch. */
  readonly deadline: number
  readonly traceId: string
}

/** The function has connected to another machine. Later messages name that connection by its `id`. */
export interface OutsideOpening {
  readonly kind: 'outside-open'
  readonly id: number
  readonly host: string
  readonly port: number
  readonly isTls: boolean
}

/** What either end of a connection to another machine can send. */
type OutsideTraffic =
  | { readonly kind: 'outside-data'; readonly id: number; readonly bytes: Uint8Array }
  | { readonly kind: 'outside-end'; readonly id: number }

export type OutsideCall = OutsideOpening | OutsideTraffic

export type OutsideAnswer =
  OutsideTraffic | { readonly kind: 'outside-refusal'; readonly id: number; readonly reason: string }

/** An error as Lambda reports it. */
export interface ErrorReport {
  readonly errorType: string
  readonly errorMessage: string
  /** The lines of the stack trace. Empty if the thrown value is not an Error. */
  readonly trace: readonly string[]
}

/** From the worker to the service. */
export type RuntimeMessage =
  | OutsideCall
  | { readonly kind: 'ready' }
  | { readonly kind: 'init-error'; readonly error: ErrorReport }
  | { readonly kind: 'log'; readonly text: string; readonly isStderr: boolean }
  /** The text continues a sentence that begins with the function's name. Only an `OutboxWarning` has a code. */
  | { readonly kind: 'warning'; readonly text: string; readonly code: string | undefined }
  /** The function has tried to connect to another machine, in a cloud without `outsideApis`. */
  | { readonly kind: 'call-refused'; readonly reason: string }
  | { readonly kind: 'idle'; readonly id: number; readonly due?: number }
  | { readonly kind: 'woken' }
  | { readonly kind: 'response'; readonly requestId: string; readonly payload: string }
  | { readonly kind: 'error'; readonly requestId: string; readonly error: ErrorReport }
  /** An uncaught exception or unhandled rejection, which ends the process. */
  | { readonly kind: 'fatal'; readonly error: ErrorReport }
