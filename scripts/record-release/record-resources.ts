import { recordedApp } from './recorded-app.js'

export interface Resource {
  Type: string
  Properties: Record<string, unknown>
  DeletionPolicy?: string
}

/** By logical ID. */
export type Resources = Record<string, Resource>

/** `resources.json` of a release. */
export interface RecordedResources {
  /** By the stack's name. */
  readonly stacks: Readonly<Record<string, Resources>>
}

/** Replacing one of these loses data, a stream position, or the events that are on their way to a consumer. */
const STATEFUL = new Set([
  'AWS::DynamoDB::GlobalTable',
  'AWS::DynamoDB::Table',
  'AWS::Events::Archive',
  'AWS::Events::EventBus',
  'AWS::Events::Rule',
  'AWS::EventsV2::EventBus',
  'AWS::EventsV2::Subscriber',
  'AWS::KMS::Key',
  'AWS::Lambda::EventSourceMapping',
  'AWS::S3::Bucket',
  'AWS::SQS::Queue',
])

/** Returns the content of `resources.json`: the stateful resources of the recorded app, one on each line. */
export async function recordResources(): Promise<string> {
  const stacks = recordedApp()
    .synth()
    .stacks.map(({ stackName, template }) => {
      const lines = Object.entries<Resource>(template.Resources)
        .filter(([, { Type }]) => STATEFUL.has(Type))
        .map(([id, resource]) => `      "${id}": ${JSON.stringify(resource)}`)
      return `    "${stackName}": {\n${lines.join(',\n')}\n    }`
    })
  return `{\n  "stacks": {\n${stacks.join(',\n')}\n  }\n}\n`
}
