import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { App, type Stack } from 'aws-cdk-lib'
import { isRecord, type JsonRecord } from '../../../local/cloud/core/json.js'

export interface DeployedResource {
  readonly Type: string
  readonly Properties: JsonRecord
}

/** The parts of a template that the checks read. */
export interface DeployedTemplate {
  readonly resources: ReadonlyMap<string, DeployedResource>
  readonly outputs: ReadonlyMap<string, JsonRecord>
  /** The template as one line of JSON, which is how the CDK uploads it. */
  readonly text: string
}

/** @throws if the JSON is not a template */
export function asTemplate(json: unknown): DeployedTemplate {
  if (!isRecord(json) || !isRecord(json['Resources']))
    throw new Error(`Expected a template with \`Resources\`, got ${JSON.stringify(json)?.slice(0, 80)}`)
  return {
    resources: new Map(Object.entries(json['Resources']).map(([id, given]) => [id, asResource(id, given)])),
    outputs: new Map(entriesOf(json['Outputs'])),
    text: JSON.stringify(json),
  }
}

function asResource(id: string, given: unknown): DeployedResource {
  if (!isRecord(given) || typeof given['Type'] !== 'string')
    throw new Error(`Expected the resource ${id} to have a \`Type\`, got none`)
  return { Type: given['Type'], Properties: isRecord(given['Properties']) ? given['Properties'] : {} }
}

function entriesOf(section: unknown): [string, JsonRecord][] {
  if (!isRecord(section)) return []
  return Object.entries(section).map(([id, given]) => [id, isRecord(given) ? given : {}])
}

/** The longest value that each can have. */
const PSEUDO_PARAMETERS: Readonly<Record<string, string>> = {
  'AWS::AccountId': '111122223333',
  'AWS::NotificationARNs': '',
  'AWS::Partition': 'aws-us-gov',
  'AWS::Region': 'ap-southeast-1',
  'AWS::StackName': 'x'.repeat(128),
  'AWS::URLSuffix': 'amazonaws.com.cn',
}

// CloudFormation generates names of up to 64 characters for most resources, and up to 80 for queues.
const NAME = 'x'.repeat(80)
const UUID = 'x'.repeat(36)
const ARN = `arn:aws-us-gov:dynamodb:ap-southeast-1:111122223333:table/${NAME}`

/** Replaces references with the longest values that they can have after deployment, for limits on length. */
export function deployedValue(value: unknown, resources?: DeployedTemplate['resources']): unknown {
  const resolve = (inner: unknown): unknown => deployedValue(inner, resources)
  if (Array.isArray(value)) return value.map(resolve)
  if (!isRecord(value)) return value
  const [only, ...others] = Object.entries(value)
  if (only !== undefined && others.length === 0) {
    const [name, argument] = only
    if (name === 'Ref' && resources?.get(String(argument))?.Type === 'AWS::Lambda::EventSourceMapping')
      return UUID
    if (name === 'Ref') return PSEUDO_PARAMETERS[String(argument)] ?? NAME
    if (name === 'Fn::Join' && Array.isArray(argument)) return joined(argument.map(resolve))
    if (name.startsWith('Fn::')) return ARN
  }
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, resolve(inner)]))
}

function joined([delimiter, parts]: readonly unknown[]): string {
  return Array.isArray(parts) ? parts.join(String(delimiter)) : ARN
}

export interface Synthesised {
  /** The template's file. */
  readonly path: string
  readonly template: DeployedTemplate
}

/** @throws if the stack is not in an app */
export function synthesise(stack: Stack): Synthesised {
  const app = stack.node.root
  if (!App.isApp(app)) throw new Error(`Expected the stack ${stack.stackName} to be in an App`)
  const path = join(app.synth().directory, stack.templateFile)
  return { path, template: asTemplate(JSON.parse(readFileSync(path, 'utf8'))) }
}
