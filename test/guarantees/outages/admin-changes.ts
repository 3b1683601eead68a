import {
  CreateEventSourceMappingCommand,
  type CreateEventSourceMappingCommandInput,
  DeleteEventSourceMappingCommand,
  GetEventSourceMappingCommand,
  GetFunctionConfigurationCommand,
  LambdaClient,
  UpdateEventSourceMappingCommand,
  UpdateFunctionConfigurationCommand,
} from '@aws-sdk/client-lambda'
import { ENVIRONMENT } from '../../../lib/environment.js'
import type { OutageSetup } from './set-up.js'

/** One statement of a policy. */
type Statement = Readonly<Record<string, unknown>>

/** Adds a statement to the roles of the relay and the sweeper. */
export function addToRoles({ cloud, relay, sweeper }: OutageSetup, statement: Statement): void {
  for (const path of [relay, sweeper]) cloud.policies.addToRole(cloud.physicalId(`${path}Role`), [statement])
}

/** Denies the relay and the sweeper an action until a time, in epoch milliseconds on the cloud's clock. */
export function denyUntil(setup: OutageSetup, until: number, denied: Statement): void {
  const { Condition: conditions, ...statement } = denied
  addToRoles(setup, {
    ...statement,
    Effect: 'Deny',
    Condition: {
      ...(conditions as Statement | undefined),
      DateLessThan: { 'aws:CurrentTime': new Date(until).toISOString() },
    },
  })
}

/** Changes a function's environment variables, as a deployment would. */
export async function setVariables(
  { cloud }: OutageSetup,
  functionPath: string,
  changes: Readonly<Record<string, string>>,
): Promise<void> {
  const lambda = new LambdaClient(cloud.clientConfig)
  const FunctionName = cloud.physicalId(functionPath)
  const { Environment: before } = await lambda.send(new GetFunctionConfigurationCommand({ FunctionName }))
  const Variables = { ...before?.Variables, ...changes }
  await lambda.send(new UpdateFunctionConfigurationCommand({ FunctionName, Environment: { Variables } }))
  lambda.destroy()
}

/** Changes the event source mapping between the table's stream and the relay, as an administrator would. */
export class RelayMapping {
  readonly #setup: OutageSetup
  readonly #lambda: LambdaClient
  /** The original mapping's settings, as input for CreateEventSourceMapping. */
  readonly #settings: Promise<CreateEventSourceMappingCommandInput>
  #uuid: string

  constructor(setup: OutageSetup) {
    const { cloud } = setup
    this.#setup = setup
    this.#lambda = new LambdaClient(cloud.clientConfig)
    this.#uuid = cloud.physicalId('Shop/Outbox/RelayMapping')
    this.#settings = this.#read()
  }

  async setEnabled(Enabled: boolean): Promise<void> {
    await this.#lambda.send(new UpdateEventSourceMappingCommand({ UUID: this.#uuid, Enabled }))
    await this.#waitForChange()
  }

  async delete(): Promise<void> {
    await this.#settings
    await this.#lambda.send(new DeleteEventSourceMappingCommand({ UUID: this.#uuid }))
    await this.#waitForChange()
  }

  /** Creates a mapping with the original settings. The sweeper does not know its ID until `updateSweeper`. */
  async create(changes: Partial<CreateEventSourceMappingCommandInput> = {}): Promise<void> {
    const input = { ...(await this.#settings), ...changes }
    const { UUID: uuid = '' } = await this.#lambda.send(new CreateEventSourceMappingCommand(input))
    this.#uuid = uuid
    await this.#waitForChange()
  }

  /** Points the sweeper's variable and policy at the new mapping, as a deployment would. */
  async updateSweeper(): Promise<void> {
    const { cloud, sweeper } = this.#setup
    addToRoles(this.#setup, {
      Effect: 'Allow',
      Action: 'lambda:GetEventSourceMapping',
      Resource: `arn:aws:lambda:${cloud.region}:${cloud.accountId}:event-source-mapping:${this.#uuid}`,
    })
    await setVariables(this.#setup, sweeper, { [ENVIRONMENT.relayMappingId]: this.#uuid })
  }

  async #waitForChange(): Promise<void> {
    await this.#setup.cloud.clock.advance('5s')
  }

  async #read(): Promise<CreateEventSourceMappingCommandInput> {
    const described = await this.#lambda.send(new GetEventSourceMappingCommand({ UUID: this.#uuid }))
    const {
      EventSourceArn,
      FunctionArn: FunctionName,
      BatchSize,
      BisectBatchOnFunctionError,
      DestinationConfig,
      FilterCriteria,
      FunctionResponseTypes,
      MaximumBatchingWindowInSeconds,
      MaximumRecordAgeInSeconds,
      MaximumRetryAttempts,
      ParallelizationFactor,
      StartingPosition,
    } = described
    return {
      EventSourceArn,
      FunctionName,
      BatchSize,
      BisectBatchOnFunctionError,
      DestinationConfig,
      FilterCriteria,
      FunctionResponseTypes,
      MaximumBatchingWindowInSeconds,
      MaximumRecordAgeInSeconds,
      MaximumRetryAttempts,
      ParallelizationFactor,
      StartingPosition,
    }
  }
}
