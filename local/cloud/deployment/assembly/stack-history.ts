import { randomUUID } from 'node:crypto'

type Progress = 'IN_PROGRESS' | 'COMPLETE' | 'FAILED'

export type ResourceStatus = `${'CREATE' | 'UPDATE' | 'DELETE'}_${Progress}` | 'DELETE_SKIPPED'

export type StackStatus =
  | `${'CREATE' | 'UPDATE'}_${'IN_PROGRESS' | 'COMPLETE'}`
  | `${'ROLLBACK' | 'UPDATE_ROLLBACK' | 'DELETE'}_${Progress}`
  | `${'UPDATE' | 'UPDATE_ROLLBACK'}_COMPLETE_CLEANUP_IN_PROGRESS`

/** A resource as CloudFormation's API shows it. */
export interface StackResource {
  readonly logicalId: string
  readonly type: string
  /** Missing until the resource exists. */
  readonly ref?: string | undefined
  readonly status: ResourceStatus | StackStatus
  readonly reason?: string | undefined
  /** Milliseconds since the epoch. */
  readonly changedAt: number
}

export interface StackEvent extends StackResource {
  readonly eventId: string
  readonly operationId: string
  /** What the resource was created or updated with. */
  readonly properties?: object | undefined
}

/** The events of one stack, and the status that follows from them. */
export class StackHistory {
  /** Oldest first. */
  readonly events: StackEvent[] = []
  /** By logical ID: the last event of each resource that failed to be created with the stack, or was removed with it. */
  readonly removals: Map<string, StackEvent> = new Map()
  readonly #stack: Pick<StackResource, 'logicalId' | 'type' | 'ref'>
  readonly #now: () => number
  #status: StackStatus = 'CREATE_IN_PROGRESS'
  #reason: string | undefined
  #operationId = ''

  constructor(stackName: string, stackId: string, now: () => number) {
    this.#stack = { logicalId: stackName, type: 'AWS::CloudFormation::Stack', ref: stackId }
    this.#now = now
    this.setStatus('CREATE_IN_PROGRESS')
  }

  get status(): StackStatus {
    return this.#status
  }

  get reason(): string | undefined {
    return this.#reason
  }

  setStatus(status: StackStatus, reason?: string): void {
    if (status.endsWith('_IN_PROGRESS') && !status.includes('CLEANUP')) this.#operationId = randomUUID()
    this.#status = status
    this.#reason = reason
    this.#add({ ...this.#stack, status, reason })
  }

  record(
    { logicalId, type, ref }: Pick<StackResource, 'logicalId' | 'type' | 'ref'>,
    status: ResourceStatus,
    reason?: string,
    properties?: object,
  ): void {
    const event = this.#add({ logicalId, type, ref, status, reason, properties })
    const isRemoval =
      /^(DELETE|ROLLBACK)_/.test(this.#status) ||
      (this.#status === 'CREATE_IN_PROGRESS' && status === 'CREATE_FAILED')
    if (isRemoval) this.removals.set(logicalId, event)
    else this.removals.delete(logicalId)
  }

  #add(change: Omit<StackEvent, 'changedAt' | 'eventId' | 'operationId'>): StackEvent {
    const event = { ...change, changedAt: this.#now(), eventId: randomUUID(), operationId: this.#operationId }
    this.events.push(event)
    return event
  }
}
