import type { JsonRecord } from './json.js'

/** One AWS API call, as the gateway received it. */
export interface ApiCall {
  /** The service's name in IAM: `dynamodb`, `events`, `sqs`, `s3`, `lambda`, … */
  readonly service: string
  /** The API action: `PutEvents`. For a REST API that is not emulated, the method and path: `GET /v2/apis`. */
  readonly operation: string
  /** Region that the call is for. */
  readonly region: string
  /** Who made the call. */
  readonly caller: Caller
  /** The parsed body of a JSON protocol. */
  readonly input: Readonly<Record<string, unknown>>
  /** Wrap a wait for an event or a timer in this, so that the call does not count as busy. */
  readonly idle: <T>(waiting: () => Promise<T>) => Promise<T>
}

/** One API action: takes the input as AWS defines it, returns the output, throws `AwsError`. */
export type Action = (call: ApiCall) => Promise<Readonly<Record<string, unknown>>>

/** A service that this project emulates itself: its actions by name. */
export interface Service {
  readonly name: string
  readonly actions: Readonly<Record<string, Action>>
  /** Operations that are refused with AccessDenied, and why. */
  readonly refusals?: Readonly<Record<string, string>>
}

/** Turns a table of operations into the actions of a service. Each operation gets the context and the call's input. */
export function bindActions<Context>(
  operations: Readonly<
    Record<string, (context: Context, input: JsonRecord) => JsonRecord | Promise<JsonRecord>>
  >,
  context: Context,
  readInput: (input: JsonRecord) => JsonRecord = (input) => input,
): Readonly<Record<string, Action>> {
  return Object.fromEntries(
    Object.entries(operations).map(([name, operation]): [string, Action] => [
      name,
      async ({ input }) => operation(context, readInput(input)),
    ]),
  )
}

/**
 * Who made a call. The gateway can tell, because each function, each service and the user sign with their own access
 * key.
 */
export interface Caller {
  /** One of the app's functions, an AWS service, or a caller outside the app. */
  readonly kind: 'function' | 'service' | 'user'
  /** The function's logical id, the service principal (`events.amazonaws.com`), or `user`. */
  readonly name: string
  /** If the caller is a function, its execution environment. */
  readonly environmentId?: string
  /** The role whose permissions count: a function's own, or the one that a service assumed (a mapping, a schedule). */
  readonly roleArn?: string
  /**
   * For a service, the resource that it acts for, such as a rule (condition key `aws:SourceArn`). For a function, its
   * own ARN (condition key `lambda:SourceFunctionArn`).
   */
  readonly sourceArn?: string
}
