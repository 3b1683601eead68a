// A new consumer name, source or table of the user's retains no resource. It only shows in the functions' earlier variables.

import type { InboxTable } from '../../../../lib/consumer/inbox/inbox-store.js'
import { inboxTable } from '../../../../lib/consumer/setup/read-environment.js'
import { ENVIRONMENT } from '../../../../lib/environment.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import type { Consumer } from '../deployment/consumer.js'
import { queueName } from '../deployment/consumer-queue.js'
import { type Change, FUNCTION, type StackHistory } from '../deployment/stack-history.js'
import type { Leftover } from './leftover.js'

/** A function's variables after one deployment. */
interface State extends Change {
  readonly variables: Readonly<Record<string, string>>
  readonly stack: string
}

/** Newest first. */
function statesOf(histories: readonly StackHistory[]): State[] {
  return histories
    .flatMap(({ name: stack, changes }) =>
      changes.flatMap(({ variables, ...change }) =>
        variables === undefined ? [] : { ...change, variables, stack },
      ),
    )
    .sort((a, b) => b.at - a.at)
}

/** A deletion has the old variables, but comes after the new function's creation. */
function leftAt(states: readonly State[], isFormer: (state: State) => boolean): number {
  const applied = states.filter(({ status }) => status !== 'DELETE_COMPLETE')
  const last = applied.findIndex(isFormer)
  return (last > 0 ? applied[last - 1] : states.find(isFormer))?.deployment.startedAt ?? 0
}

function inboxOf({ variables }: State): InboxTable | undefined {
  const hasInbox = ENVIRONMENT.inboxTableName in variables && ENVIRONMENT.inboxTtlSeconds in variables
  return hasInbox ? inboxTable({ effects: 'transaction' }, variables) : undefined
}

/** The state of each function that the stacks have now. */
function currentStates(histories: readonly StackHistory[], all: readonly State[]): State[] {
  return histories
    .flatMap(({ resources }) => resources.filter(({ type }) => type === FUNCTION))
    .flatMap((fn) => all.find(({ physicalId }) => physicalId === fn.physicalId) ?? [])
}

const isSweeper = ({ variables }: State): boolean => ENVIRONMENT.relayMappingId in variables
const tableOf = ({ variables }: State): string | undefined => variables[ENVIRONMENT.tableName]
const sourceOf = ({ variables }: State): string | undefined => variables[ENVIRONMENT.source]
const consumerOf = ({ variables }: State): string => variables[ENVIRONMENT.consumerName] ?? ''
const placeOf = (state: State): string => `${inboxOf(state)?.tableName}/${consumerOf(state)}`

/** A keeper knows the dead-letter queue too, but has no consumer's name. */
function handledFor(state: State, deadLetterQueueUrl: string): boolean {
  const url = state.variables[ENVIRONMENT.consumerDeadLetterQueueUrl]
  return consumerOf(state) !== '' && url !== undefined && queueName(url) === queueName(deadLetterQueueUrl)
}

/** What the user says about a consumer that has kept nothing by which its former self could be recognised. */
export interface Renamed {
  readonly consumer: Consumer
  readonly formerName: string
}

/** The inboxes that each consumer had before. It is the same consumer if it had the same function, name or queues. */
export function formerInboxes(
  histories: readonly StackHistory[],
  consumers: readonly Consumer[],
  renamed?: Renamed,
): Leftover[] {
  const all = statesOf(histories)
  const inUse = new Set([
    ...currentStates(histories, all).map(placeOf),
    ...consumers.map(({ name, inbox }) => `${inbox?.tableName}/${name}`),
  ])
  return consumers.flatMap((today) => {
    const { name: consumer, functionName, deadLetterQueueUrl, inbox: current } = today
    const names = renamed?.consumer === today ? [consumer, renamed.formerName] : [consumer]
    const states = all.filter(
      (state) =>
        state.physicalId === functionName ||
        names.includes(consumerOf(state)) ||
        handledFor(state, deadLetterQueueUrl),
    )
    return [...new Set(states.map(placeOf))].flatMap((place): Leftover[] => {
      const isFormer = (one: State): boolean => placeOf(one) === place
      const state = states.find(isFormer)
      const former = state && inboxOf(state)
      if (state === undefined || former === undefined || current === undefined || inUse.has(place)) return []
      const address = consumerOf(state)
      const name = `inbox:${former.tableName === current.tableName ? address : place}`
      const { stack } = state
      return [
        {
          kind: 'inbox',
          name,
          address,
          stack,
          leftAt: leftAt(states, isFormer),
          consumer,
          inboxes: { former, current },
        },
      ]
    })
  })
}

/** The sources that the outbox's table was written under before. */
export function formerSources(
  histories: readonly StackHistory[],
  { tableName, environment }: Pick<OutboxResources, 'tableName' | 'environment'>,
): Leftover[] {
  const states = statesOf(histories).filter((state) => isSweeper(state) && tableOf(state) === tableName)
  const current = environment[ENVIRONMENT.source]
  return [...new Set(states.map(sourceOf))].flatMap((address): Leftover[] => {
    if (address === undefined || current === undefined || address === current) return []
    const isFormer = (state: State): boolean => sourceOf(state) === address
    const stack = states.find(isFormer)?.stack ?? ''
    return [{ kind: 'source', name: `source:${address}`, address, stack, leftAt: leftAt(states, isFormer) }]
  })
}

/** The tables that the outbox, or one that is gone, used before. The app may still have them, for its own items. */
export function formerTables(
  histories: readonly StackHistory[],
  { tableName, sweeperFunctionName }: Pick<OutboxResources, 'tableName' | 'sweeperFunctionName'>,
): Leftover[] {
  const all = statesOf(histories).filter(isSweeper)
  const others = currentStates(histories, all).filter(({ physicalId }) => physicalId !== sweeperFunctionName)
  const states = all.filter((state) => !others.some(({ physicalId }) => physicalId === state.physicalId))
  return [...new Set(states.map(tableOf))].flatMap((name): Leftover[] => {
    if (name === undefined || name === tableName || others.map(tableOf).includes(name)) return []
    const isFormer = (state: State): boolean => tableOf(state) === name
    const former = states.filter(isFormer)
    const sources = [...new Set(former.flatMap((state) => sourceOf(state) ?? []))]
    const stack = former[0]?.stack ?? ''
    return [{ kind: 'table', name, address: name, stack, leftAt: leftAt(states, isFormer), sources }]
  })
}
