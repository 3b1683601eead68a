// Finds former inboxes, sources and tables. CloudFormation retains no resource when an app renames a consumer, changes its
// source or passes another table. But the stack's events have each function's variables after each deployment. A value
// that a function once had, and that is not in use today, is a leftover.

import type { InboxTable } from '../../../../lib/consumer/inbox/inbox-store.js'
import { inboxTable } from '../../../../lib/consumer/setup/read-environment.js'
import { ENVIRONMENT, parseSources } from '../../../../lib/environment.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import type { Consumer } from '../deployment/consumer.js'
import { isSameQueue } from '../deployment/consumer-queue.js'
import { listDefaultNames } from '../deployment/sources.js'
import { type Change, FUNCTION, type StackHistory } from '../deployment/stack-history.js'
import type { Leftover } from './leftover.js'

/** A function's variables after one deployment. */
interface FunctionState extends Change {
  readonly variables: Readonly<Record<string, string>>
  readonly stack: string
}

/** Newest first. */
function listFunctionStates(histories: readonly StackHistory[]): FunctionState[] {
  return histories
    .flatMap(({ name: stack, changes }) =>
      changes.flatMap(({ variables, ...change }) =>
        variables === undefined ? [] : { ...change, variables, stack },
      ),
    )
    .sort((a, b) => b.at - a.at)
}

/**
 * When the deployment that replaced the former value began. Deletions are left out, because a deletion has the old
 * variables but comes after the new function's creation.
 */
function findReplacementTime(
  states: readonly FunctionState[],
  isFormer: (state: FunctionState) => boolean,
): number {
  const applied = states.filter(({ status }) => status !== 'DELETE_COMPLETE')
  const last = applied.findIndex(isFormer)
  return (last > 0 ? applied[last - 1] : states.find(isFormer))?.deployment.startedAt ?? 0
}

function getInbox({ variables }: FunctionState): InboxTable | undefined {
  const hasInbox = ENVIRONMENT.inboxTableName in variables && ENVIRONMENT.inboxTtlSeconds in variables
  return hasInbox ? inboxTable(variables) : undefined
}

/** The state of each function that the stacks have now. */
function findCurrentStates(
  histories: readonly StackHistory[],
  all: readonly FunctionState[],
): FunctionState[] {
  return histories
    .flatMap(({ resources }) => resources.filter(({ type }) => type === FUNCTION))
    .flatMap((fn) => all.find(({ physicalId }) => physicalId === fn.physicalId) ?? [])
}

const isSweeper = ({ variables }: FunctionState): boolean => ENVIRONMENT.relayMappingId in variables
const getTableName = ({ variables }: FunctionState): string | undefined => variables[ENVIRONMENT.tableName]
const getSource = ({ variables }: FunctionState): string | undefined => variables[ENVIRONMENT.source]
const getConsumerName = ({ variables }: FunctionState): string => variables[ENVIRONMENT.consumerName] ?? ''
const getInboxId = (state: FunctionState): string => `${getInbox(state)?.tableName}/${getConsumerName(state)}`

/** A keeper knows the dead-letter queue too, but has no consumer's name. */
function usedDeadLetterQueue(state: FunctionState, deadLetterQueueUrl: string): boolean {
  const url = state.variables[ENVIRONMENT.consumerDeadLetterQueueUrl]
  return getConsumerName(state) !== '' && url !== undefined && isSameQueue(url, deadLetterQueueUrl)
}

/** The former name that the user gave for a consumer whose function, name and queues have all changed. */
export interface Renamed {
  readonly consumer: Consumer
  readonly formerName: string
}

/** The inboxes that each consumer had before. A former state is the consumer's if it has the same function, name or DLQ. */
export function findFormerInboxes(
  histories: readonly StackHistory[],
  consumers: readonly Consumer[],
  renamed?: Renamed,
): Leftover[] {
  const all = listFunctionStates(histories)
  const inUse = new Set([
    ...findCurrentStates(histories, all).map(getInboxId),
    ...consumers.map(({ name, inbox }) => `${inbox?.tableName}/${name}`),
  ])
  return consumers.flatMap((today) => {
    const { name: consumer, functionName, deadLetterQueueUrl, inbox: current } = today
    const names = renamed?.consumer === today ? [consumer, renamed.formerName] : [consumer]
    const states = all.filter(
      (state) =>
        state.physicalId === functionName ||
        names.includes(getConsumerName(state)) ||
        usedDeadLetterQueue(state, deadLetterQueueUrl),
    )
    return [...new Set(states.map(getInboxId))].flatMap((inboxId): Leftover[] => {
      const isFormer = (one: FunctionState): boolean => getInboxId(one) === inboxId
      const state = states.find(isFormer)
      const former = state && getInbox(state)
      if (state === undefined || former === undefined || current === undefined || inUse.has(inboxId))
        return []
      const address = getConsumerName(state)
      const name = `inbox:${former.tableName === current.tableName ? address : inboxId}`
      const { stack } = state
      return [
        {
          kind: 'inbox',
          name,
          address,
          stack,
          leftAt: findReplacementTime(states, isFormer),
          consumer,
          inboxes: { former, current },
        },
      ]
    })
  })
}

function findDefaultNames(
  environment: OutboxResources['environment'],
  states: readonly FunctionState[],
): string[] {
  return listDefaultNames([environment, ...states.map(({ variables }) => variables)].map(parseSources))
}

/** The former names of the default source that the outbox's table is written under. */
export function findFormerSources(
  histories: readonly StackHistory[],
  { tableName, environment }: Pick<OutboxResources, 'tableName' | 'environment'>,
): Leftover[] {
  const states = listFunctionStates(histories).filter(
    (state) => isSweeper(state) && getTableName(state) === tableName,
  )
  const current = environment[ENVIRONMENT.source]
  return findDefaultNames(environment, states).flatMap((address): Leftover[] => {
    if (current === undefined || address === current) return []
    const isFormer = (state: FunctionState): boolean => getSource(state) === address
    const stack = states.find(isFormer)?.stack ?? ''
    return [
      {
        kind: 'source',
        name: `source:${address}`,
        address,
        stack,
        leftAt: findReplacementTime(states, isFormer),
      },
    ]
  })
}

/** The tables that the outbox, or one that is gone, used before. The app may still have them, for its own items. */
export function findFormerTables(
  histories: readonly StackHistory[],
  {
    tableName,
    environment,
    sweeperFunctionName,
  }: Pick<OutboxResources, 'tableName' | 'environment' | 'sweeperFunctionName'>,
): Leftover[] {
  const all = listFunctionStates(histories).filter(isSweeper)
  const others = findCurrentStates(histories, all).filter(
    ({ physicalId }) => physicalId !== sweeperFunctionName,
  )
  const states = all.filter((state) => !others.some(({ physicalId }) => physicalId === state.physicalId))
  return [...new Set(states.map(getTableName))].flatMap((name): Leftover[] => {
    if (name === undefined || name === tableName || others.map(getTableName).includes(name)) return []
    const isFormer = (state: FunctionState): boolean => getTableName(state) === name
    const former = states.filter(isFormer)
    const sources = findDefaultNames(environment, states).filter((one) => former.map(getSource).includes(one))
    const stack = former[0]?.stack ?? ''
    return [
      { kind: 'table', name, address: name, stack, leftAt: findReplacementTime(states, isFormer), sources },
    ]
  })
}
