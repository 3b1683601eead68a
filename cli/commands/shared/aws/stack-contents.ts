import {
  DescribeStackResourcesCommand,
  ListStackResourcesCommand,
  type StackResourceSummary,
} from '@aws-sdk/client-cloudformation'
import { type FunctionConfiguration, GetFunctionConfigurationCommand } from '@aws-sdk/client-lambda'
import { paginate } from '../../../../lib/aws/paginate.js'
import { errorName, isNotFound } from '../../../../lib/errors.js'
import { mapConcurrently } from '../../../../lib/util/collections.js'
import { ignoreDenials } from '../../denied-reads.js'
import { goOnIfDenied, isDenied } from '../../errors.js'
import type { AwsClients } from './clients.js'

const CONCURRENT_CALLS = 5

/** A stack's resources. It reads a function only on demand and only once, because Lambda allows 15 such calls a second. */
export class StackContents {
  readonly name: string
  readonly resources: readonly StackResourceSummary[]
  readonly #clients: AwsClients
  readonly #functions: Map<string, FunctionConfiguration | Error | undefined> = new Map()
  #nested: Promise<NestedStacks> | undefined

  private constructor(clients: AwsClients, name: string, resources: readonly StackResourceSummary[]) {
    this.#clients = clients
    this.name = name
    this.resources = resources
  }

  /**
   * https://docs.aws.amazon.com/AWSCloudFormation/latest/APIReference/API_ListStackResources.html
   *
   * @throws the SDK's error
   */
  static async list(clients: AwsClients, name: string): Promise<StackContents> {
    const resources: StackResourceSummary[] = []
    const pages = paginate('NextToken', (NextToken?: string) =>
      clients.cloudFormation.send(new ListStackResourcesCommand({ StackName: name, NextToken })),
    )
    for await (const page of pages) resources.push(...(page.StackResourceSummaries ?? []))
    return new StackContents(clients, name, resources)
  }

  physicalIds(type: string, isWanted: (resource: StackResourceSummary) => boolean = () => true): string[] {
    return this.resources
      .filter((resource) => resource.ResourceType === type && isWanted(resource))
      .flatMap(({ PhysicalResourceId }) => PhysicalResourceId ?? [])
  }

  /** Leaves out a function that was deleted, or that the role may not read. @throws the SDK's error */
  async functions(isWanted?: (resource: StackResourceSummary) => boolean): Promise<FunctionConfiguration[]> {
    const names = this.physicalIds('AWS::Lambda::Function', isWanted)
    await mapConcurrently(
      names.filter((name) => !this.#functions.has(name)),
      async (name) => this.#functions.set(name, await ignoreDenials(() => this.#configuration(name))),
      { concurrency: CONCURRENT_CALLS },
    )
    return names.map((name) => this.#functions.get(name)).filter(isConfiguration)
  }

  /** An operator needs no access to most of a stack's functions. @throws the denial, if it could read none */
  assertReadable(): void {
    const answers = [...this.#functions.values()]
    const denial = answers.find((answer) => answer instanceof Error)
    if (denial !== undefined && !answers.some(isConfiguration)) throw denial
  }

  /** The stacks below this one, at any depth. No grant covers one that has no consumer. @throws the SDK's error */
  nested(): Promise<NestedStacks> {
    this.#nested ??= this.#listNested()
    return this.#nested
  }

  async #listNested(): Promise<NestedStacks> {
    const [stacks, denied]: [StackContents[], string[]] = [[], []]
    const exists = ({ ResourceStatus }: StackResourceSummary): boolean => ResourceStatus !== 'DELETE_COMPLETE'
    for (const arn of this.physicalIds('AWS::CloudFormation::Stack', exists)) {
      const name = arn.split('/')[1] ?? arn
      const child = await ignoreDenials(() => StackContents.list(this.#clients, name)).catch(goOnIfDenied)
      const below = await child?.nested()
      if (child && below) stacks.push(child, ...below.stacks)
      denied.push(...(below?.denied ?? [name]))
    }
    return { stacks, denied }
  }

  async #configuration(FunctionName: string): Promise<FunctionConfiguration | Error | undefined> {
    try {
      return await this.#clients.lambda.send(new GetFunctionConfigurationCommand({ FunctionName }))
    } catch (error) {
      if (isNotFound(error)) return undefined
      if (error instanceof Error && isDenied(error)) return error
      throw error
    }
  }
}

interface NestedStacks {
  readonly stacks: readonly StackContents[]
  /** The names of those that the role may not list. */
  readonly denied: readonly string[]
}

function isConfiguration(answer: FunctionConfiguration | Error | undefined): answer is FunctionConfiguration {
  return answer !== undefined && !(answer instanceof Error)
}

/**
 * The ID of the stack that has this resource.
 * https://docs.aws.amazon.com/AWSCloudFormation/latest/APIReference/API_DescribeStackResources.html
 *
 * @throws the SDK's error
 */
export async function findOwningStack(
  { cloudFormation }: AwsClients,
  PhysicalResourceId: string,
): Promise<string | undefined> {
  const { StackResources = [] } = await cloudFormation.send(
    new DescribeStackResourcesCommand({ PhysicalResourceId }),
  )
  return StackResources[0]?.StackId ?? StackResources[0]?.StackName
}

/** CloudFormation has no error of its own for a stack that does not exist. */
export function isNoStack(error: unknown): boolean {
  return errorName(error) === 'ValidationError'
}
