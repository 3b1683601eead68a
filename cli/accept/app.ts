import { join } from 'node:path'
import { App, CfnResource, CliCredentialsStackSynthesizer, RemovalPolicy, Stack } from 'aws-cdk-lib'
import { CfnGlobalTable, CfnTable } from 'aws-cdk-lib/aws-dynamodb'
import { CfnBucket } from 'aws-cdk-lib/aws-s3'
import type { Check } from './check.js'
import type { CleanUpAccount } from './checks/extra-stack.js'

/** A stack and its checks. Suites are independent, so the others still run if one fails to deploy. */
export interface Suite {
  /** The end of the stack's name. Lower case. */
  readonly id: string
  readonly addResources: (stack: Stack) => void
  readonly checks: readonly Check[]
  readonly needsCustomBus?: true
  /** A check creates the stack `<stack name>-<this>`. The clean-up deletes that stack first. */
  readonly stackOfChecks?: string
  /** Removes what CloudFormation may be unable to delete. Runs before each attempt to delete a deployed suite. */
  readonly beforeDelete?: (
    outputs: Readonly<Record<string, string>>,
    account: CleanUpAccount,
  ) => Promise<void>
}

export interface SynthesisedSuite extends Suite {
  readonly stackName: string
  /** The folder of the cloud assembly. */
  readonly assembly: string
  /** The CloudFormation type of each resource. */
  readonly resourceTypes: readonly string[]
  /** The buckets that remain after the stack is deleted. */
  readonly buckets: readonly string[]
}

interface SynthesisOptions {
  /** The run's random name. The bucket for assets has this name, and all other names start with it. */
  readonly name: string
  readonly account: string
  readonly region: string
  readonly folder: string
}

/** Writes an assembly that needs no `cdk bootstrap`, and whose resources can all be deleted. */
export function synthesise(
  suite: Suite,
  { name, account, region, folder }: SynthesisOptions,
): SynthesisedSuite {
  const stackName = `${name}-${suite.id}`
  const app = new App({
    outdir: join(folder, suite.id),
    analyticsReporting: false,
    // Validation takes several seconds, and the user could not act on its findings.
    builtinCloudFormationValidation: false,
    stackTraces: false,
    treeMetadata: false,
    context: { '@aws-cdk/aws-iam:minimizePolicies': true },
  })
  const stack = new Stack(app, stackName, {
    description: 'Temporary stack of an acceptance run of serverless-outbox. Safe to delete.',
    // Naming the account makes the CDK refuse to deploy to any account but the one that the user confirmed.
    env: { account, region },
    synthesizer: new CliCredentialsStackSynthesizer({ fileAssetsBucketName: name }),
  })
  suite.addResources(stack)

  const buckets: string[] = []
  for (const resource of listResources(stack)) {
    resource.applyRemovalPolicy(RemovalPolicy.DESTROY)
    // With point-in-time recovery, deleting a table leaves a backup for 35 days that nobody can delete.
    if (resource instanceof CfnGlobalTable)
      resource.addPropertyDeletionOverride('Replicas.0.PointInTimeRecoverySpecification')
    if (resource instanceof CfnTable) resource.pointInTimeRecoverySpecification = undefined
    if (resource instanceof CfnBucket) {
      // An archive can only be emptied after its policy and the sweeper are gone.
      resource.applyRemovalPolicy(RemovalPolicy.RETAIN)
      resource.bucketName = `${stackName}-${buckets.length + 1}`
      buckets.push(resource.bucketName)
    }
  }
  const assembly = app.synth().directory
  // Synth adds the hourly check's policies.
  const resourceTypes = listResources(stack).map((resource) => resource.cfnResourceType)
  return { ...suite, stackName, assembly, resourceTypes, buckets }
}

function listResources(stack: Stack): CfnResource[] {
  return stack.node.findAll().filter(CfnResource.isCfnResource)
}

/** All stacks that a suite can create, in the order in which they must be deleted. */
export function stackNames({ stackName, stackOfChecks }: SynthesisedSuite): string[] {
  return stackOfChecks === undefined ? [stackName] : [`${stackName}-${stackOfChecks}`, stackName]
}
