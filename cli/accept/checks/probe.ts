import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda'
import { CannotRun, type CheckContext } from '../check.js'
import type { Call, CallResult, CommittedEvent, PlannedTransaction, ProbeApi } from '../probe/protocol.js'
import { oneAtATime, poll, shared } from './context.js'

/** The probe ran, but the action that it attempted failed. */
export class ProbeFailed extends CannotRun {}

/** New policies and rules take a moment to apply everywhere, even after CloudFormation has finished. */
export const SETTLE_TIME = 30_000
const settled = shared(({ clock }) => clock.sleep(SETTLE_TIME))

/** Probes run one at a time, which leaves most of a new account's ten concurrent executions for the outboxes. */
const inTurn = oneAtATime()

/**
 * @param probe the output that holds the function's name
 * @throws ProbeFailed
 */
export async function invoke<Action extends keyof ProbeApi>(
  context: CheckContext,
  probe: string,
  action: Action,
  request: Parameters<ProbeApi[Action]>[0],
): Promise<Awaited<ReturnType<ProbeApi[Action]>>> {
  const command = new InvokeCommand({
    FunctionName: context.output(probe),
    Payload: JSON.stringify({ action, request }),
  })
  await settled(context)
  const { FunctionError, Payload } = await inTurn(context, () => context.client(LambdaClient).send(command))
  const response = JSON.parse(Payload?.transformToString() ?? 'null')
  if (FunctionError === undefined) return response
  throw new ProbeFailed(`${probe} could not ${action}. ${response?.errorType}: ${response?.errorMessage}`)
}

/** Makes one call under the probe's role. */
export async function callAs(context: CheckContext, probe: string, call: Call): Promise<CallResult> {
  const [result] = await invoke(context, probe, 'call', [call])
  if (result === undefined) throw new CannotRun(`${probe} returned no result for ${call.operation}.`)
  return result
}

/** Makes a call that only prepares a check. @throws CannotRun if it fails */
export async function prepareAs(context: CheckContext, probe: string, call: Call): Promise<CallResult> {
  const result = await callAs(context, probe, call)
  if (result.codes.some((code) => code !== 'ok'))
    throw new CannotRun(`${probe} could not call ${call.operation}. ${result.message}`)
  return result
}

export type Committed = readonly [CommittedEvent, ...CommittedEvent[]]

/** Has the probe `Writer` commit to the table in the output `<outbox>Table`. Returns the events in order. */
export async function commit(
  context: CheckContext,
  outbox: string,
  ...transactions: readonly PlannedTransaction[]
): Promise<Committed> {
  const tableName = context.output(`${outbox}Table`)
  // Retry denials, because IAM is eventually consistent and one early denial would end most checks here.
  const result = await poll(
    context,
    { within: 90, every: 30 },
    () => orFailure(invoke(context, 'Writer', 'commit', { tableName, transactions })),
    (answer) => !(answer instanceof ProbeFailed && answer.message.includes('not authorized')),
  )
  if (result instanceof ProbeFailed) throw result
  const [first, ...rest] = result
  if (first === undefined) throw new CannotRun('Writer committed no events.')
  return [first, ...rest]
}

/** Returns the failure instead of throwing it, for a check in which that is the finding. */
export async function orFailure<Result>(work: Promise<Result>): Promise<Result | ProbeFailed> {
  try {
    return await work
  } catch (error) {
    if (error instanceof ProbeFailed) return error
    throw error
  }
}

/** A PutEvents call with one entry for each detail. No consumer listens to their type. */
export function putEvents(EventBusName: string, Source: string, details: readonly string[] = ['{}']): Call {
  const Entries = details.map((Detail) => ({ EventBusName, Source, DetailType: 'Probe', Detail }))
  return { operation: 'PutEvents', input: { Entries } }
}
