import { asTemplate } from '../cloudformation/deployed-template.js'
import { exceededLimits } from '../cloudformation/limits.js'
import { ENV, type Resource, type Templates } from './app.js'

/**
 * The limits that the app's stacks pass. An identity's policy is measured with the names that its resources will get,
 * because with the longest possible ones no policy would be as full as a real one can be.
 */
export function passedLimits(templates: Templates): string[] {
  return Object.entries(templates).flatMap(([stack, template]) => {
    const resources = Object.entries(template.Resources).map(([id, resource]) => {
      if (resource.Type !== 'AWS::IAM::Policy') return [id, resource]
      const PolicyDocument = deployed(templates, stack, resource.Properties?.['PolicyDocument'])
      return [id, { ...resource, Properties: { ...resource.Properties, PolicyDocument } }]
    })
    return exceededLimits(asTemplate({ ...template, Resources: Object.fromEntries(resources) }))
  })
}

function deployed(templates: Templates, stack: string, json: unknown): unknown {
  return JSON.parse(JSON.stringify(json), (_, value) => {
    const { Ref: ref, 'Fn::GetAtt': attribute, 'Fn::Join': join, 'Fn::ImportValue': name } = Object(value)
    if (join !== undefined) return join[1].join(join[0])
    if (name !== undefined) return exported(templates, name)
    if (ref === 'AWS::Partition') return 'aws'
    if (ref === 'AWS::Region') return ENV.region
    if (ref === 'AWS::AccountId') return ENV.account
    return (ref ?? attribute) === undefined ? value : arnOf(templates, stack, ref ?? attribute[0])
  })
}

function exported(templates: Templates, name: string): unknown {
  for (const [stack, { Outputs = {} }] of Object.entries(templates))
    for (const { Export, Value } of Object.values(Outputs))
      if (Export?.Name === name) return deployed(templates, stack, Value)
  throw new Error(`Expected a stack to export ${name}`)
}

/** For a mapping, it returns the ID, because that is what policies refer to. */
function arnOf(templates: Templates, stack: string, id: string): string {
  const resources = templates[stack]?.Resources ?? {}
  const { Type, Properties = {} }: Resource = resources[id] ?? { Type: 'missing' }
  const name = (longest: number): string =>
    String(Properties['Name'] ?? `${stack}-${id}-0123456789AB`).slice(0, longest)
  const arn = (service: string, rest: string): string =>
    `arn:aws:${service}:${ENV.region}:${ENV.account}:${rest}`
  const bus = Object.values(resources).find((each) => each.Type.endsWith('::EventBus'))?.Properties?.['Name']
  const suffix = '0'.repeat(25)
  const arns: Readonly<Record<string, string>> = {
    'AWS::DynamoDB::GlobalTable': arn('dynamodb', `table/${name(255)}`),
    'AWS::Events::EventBus': arn('events', `event-bus/${bus}`),
    'AWS::Events::Rule': arn('events', `rule/${bus}/${name(64)}`),
    'AWS::EventsV2::EventBus': arn('events', `event-busv2/${bus}/${suffix}`),
    'AWS::EventsV2::Subscriber': arn('events', `subscriber/${name(64)}/${suffix}`),
    'AWS::Lambda::EventSourceMapping': '00000000-0000-0000-0000-000000000000',
    'AWS::Lambda::Function': arn('lambda', `function:${name(64)}`),
    'AWS::Logs::LogGroup': arn('logs', `log-group:${name(512)}:*`),
    'AWS::S3::Bucket': `arn:aws:s3:::${name(63)}`,
    'AWS::SQS::Queue': arn('sqs', name(80)),
  }
  const found = arns[Type]
  if (found === undefined) throw new Error(`Expected to know the ARN of ${id}, whose type is ${Type}`)
  return found
}
