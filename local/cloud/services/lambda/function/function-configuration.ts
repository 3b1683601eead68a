import { randomUUID } from 'node:crypto'
import { isRecord, type JsonRecord } from '../../../core/json.js'
import type { AccessKey } from '../../../gateway/access-keys.js'
import { sdkVariables } from '../../../gateway/sdk-variables.js'
import {
  DEFAULT_MEMORY_MEGABYTES,
  DEFAULT_TIMEOUT_SECONDS,
  MAXIMUM_MEMORY_MEGABYTES,
  MAXIMUM_TIMEOUT_SECONDS,
} from '../lambda-limits.js'
import {
  invalidProperty,
  optionalInteger,
  optionalList,
  optionalRecord,
  optionalText,
  requiredText,
} from '../properties.js'
import type { CodeFolders } from './function-code.js'

/** The settings that all execution environments of a function share. */
export interface FunctionConfiguration extends CodeFolders {
  readonly functionName: string
  readonly functionArn: string
  readonly logicalId: string
  readonly handler: string
  /** `nodejs26.x` */
  readonly runtime: string
  readonly role: string
  readonly description: string
  readonly timeoutSeconds: number
  readonly memoryMegabytes: number
  /** If absent, the function can use the account's concurrency. */
  readonly reservedConcurrency?: number
  readonly environment: Readonly<Record<string, string>>
  readonly tags: Readonly<Record<string, string>>
  readonly architectures: readonly string[]
  readonly loggingConfig: JsonRecord
  readonly logGroupName: string
  readonly revisionId: string
}

export interface FunctionIdentity extends CodeFolders {
  readonly functionName: string
  readonly functionArn: string
  readonly logicalId: string
}

/**
 * Reads the properties of an `AWS::Lambda::Function`.
 * https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-lambda-function.html
 * @throws AwsError InvalidParameterValueException
 */
export function functionConfiguration(
  properties: JsonRecord,
  identity: FunctionIdentity,
): FunctionConfiguration {
  const runtime = requiredText(properties, 'Runtime')
  const loggingConfig = optionalRecord(properties, 'LoggingConfig')
  const reservedConcurrency = optionalInteger(properties, 'ReservedConcurrentExecutions', {
    minimum: 0,
    maximum: 1_000_000,
  })
  return {
    ...identity,
    handler: requiredText(properties, 'Handler'),
    runtime,
    role: optionalText(properties, 'Role') ?? '',
    description: optionalText(properties, 'Description') ?? '',
    timeoutSeconds:
      optionalInteger(properties, 'Timeout', { minimum: 1, maximum: MAXIMUM_TIMEOUT_SECONDS }) ??
      DEFAULT_TIMEOUT_SECONDS,
    memoryMegabytes:
      optionalInteger(properties, 'MemorySize', {
        minimum: DEFAULT_MEMORY_MEGABYTES,
        maximum: MAXIMUM_MEMORY_MEGABYTES,
      }) ?? DEFAULT_MEMORY_MEGABYTES,
    ...(reservedConcurrency === undefined ? {} : { reservedConcurrency }),
    environment: variables(optionalRecord(properties, 'Environment')),
    tags: tags(optionalList(properties, 'Tags')),
    architectures: Array.isArray(properties['Architectures'])
      ? properties['Architectures'].map(String)
      : ['x86_64'],
    loggingConfig,
    logGroupName: optionalText(loggingConfig, 'LogGroup') ?? `/aws/lambda/${identity.functionName}`,
    revisionId: randomUUID(),
  }
}

function tags(list: readonly unknown[]): Record<string, string> {
  const pairs = list.filter(isRecord).map(({ Key: key, Value: value }) => [String(key), String(value ?? '')])
  return Object.fromEntries(pairs)
}

function variables(environment: JsonRecord): Record<string, string> {
  const texts: Record<string, string> = {}
  for (const [name, value] of Object.entries(optionalRecord(environment, 'Variables'))) {
    // The value may be a secret, so the message only names the variable.
    if (typeof value === 'object')
      throw invalidProperty(`Environment.Variables.${name}`, 'text', typeof value)
    texts[name] = String(value)
  }
  return texts
}

/** The endpoint and credentials that a function uses to call AWS. */
export interface FunctionAccess {
  readonly region: string
  readonly endpoint: string
  /** Each execution environment has its own credentials, so that its calls can be identified. */
  readonly credentialsOf: (environmentId: string) => AccessKey
}

/**
 * All environment variables of a function: the template's and Lambda's own. None come from the developer's shell.
 * https://docs.aws.amazon.com/lambda/latest/dg/configuration-envvars.html
 */
export function functionVariables(
  configuration: FunctionConfiguration,
  access: FunctionAccess,
  logStreamName: string,
  environmentId: string,
): Record<string, string> {
  const { functionName, handler, runtime, memoryMegabytes, taskRoot, loggingConfig, logGroupName } =
    configuration
  const logFormat = typeof loggingConfig['LogFormat'] === 'string' ? loggingConfig['LogFormat'] : 'Text'
  const logLevel = loggingConfig['ApplicationLogLevel']
  return {
    LANG: 'en_US.UTF-8',
    PATH: '/usr/local/bin:/usr/bin/:/bin:/opt/bin',
    TZ: ':UTC',
    ...configuration.environment,
    _HANDLER: handler,
    LAMBDA_TASK_ROOT: taskRoot,
    AWS_EXECUTION_ENV: `AWS_Lambda_${runtime}`,
    AWS_LAMBDA_FUNCTION_NAME: functionName,
    AWS_LAMBDA_FUNCTION_VERSION: '$LATEST',
    AWS_LAMBDA_FUNCTION_MEMORY_SIZE: String(memoryMegabytes),
    AWS_LAMBDA_INITIALIZATION_TYPE: 'on-demand',
    AWS_LAMBDA_LOG_GROUP_NAME: logGroupName,
    AWS_LAMBDA_LOG_STREAM_NAME: logStreamName,
    AWS_LAMBDA_LOG_FORMAT: logFormat,
    ...(typeof logLevel === 'string' ? { AWS_LAMBDA_LOG_LEVEL: logLevel } : {}),
    ...sdkVariables(access.endpoint, access.region, access.credentialsOf(environmentId)),
  }
}
