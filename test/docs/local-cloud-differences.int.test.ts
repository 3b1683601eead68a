import { expect, it } from 'vitest'
import { startCloud } from '../../local/test/support/start-cloud.js'
import { arnOf, TABLE } from '../../local/test/support/templates.js'
import { documentedIgnoredProperties } from './local-cloud-differences.js'

const FUNCTION_PROPERTIES = {
  Runtime: 'nodejs26.x',
  Handler: 'index.handler',
  Role: 'arn:aws:iam::000000000000:role/worker',
  Code: { ZipFile: 'exports.handler = async () => {}' },
}

const SCHEDULE_ROLE = {
  Type: 'AWS::IAM::Role',
  Properties: {
    AssumeRolePolicyDocument: {
      Statement: {
        Effect: 'Allow',
        Principal: { Service: 'scheduler.amazonaws.com' },
        Action: 'sts:AssumeRole',
      },
    },
  },
}

/** The properties that each resource type on the page needs in order to deploy. */
const REQUIRED_PROPERTIES: Readonly<Record<string, object>> = {
  'AWS::Events::Archive': { SourceArn: 'arn:aws:events:us-east-1:000000000000:event-bus/default' },
  'AWS::Events::EventBus': { Name: 'orders' },
  'AWS::Lambda::EventInvokeConfig': { FunctionName: { Ref: 'Worker' }, Qualifier: '$LATEST' },
  'AWS::Lambda::EventSourceMapping': {
    FunctionName: { Ref: 'Worker' },
    EventSourceArn: { 'Fn::GetAtt': ['Table', 'StreamArn'] },
    StartingPosition: 'LATEST',
  },
  'AWS::Lambda::Function': FUNCTION_PROPERTIES,
  'AWS::Lambda::Url': { TargetFunctionArn: { Ref: 'Worker' }, AuthType: 'NONE' },
  'AWS::Scheduler::Schedule': {
    ScheduleExpression: 'rate(1 day)',
    FlexibleTimeWindow: { Mode: 'OFF' },
    Target: { Arn: arnOf('Worker'), RoleArn: arnOf('ScheduleRole') },
  },
}

it('the local cloud warns about each property that docs/reference/local-cloud-differences.md lists as ignored', async () => {
  const rows = [...documentedIgnoredProperties()]
  expect(rows.map(([type]) => type)).toEqual(Object.keys(REQUIRED_PROPERTIES))
  const resources = rows.map(([type, properties], index) => {
    const ignored = Object.fromEntries(properties.map((name) => [name, {}]))
    return [`Resource${index}`, { Type: type, Properties: { ...ignored, ...REQUIRED_PROPERTIES[type] } }]
  })

  const cloud = await startCloud({
    Worker: { Type: 'AWS::Lambda::Function', Properties: FUNCTION_PROPERTIES },
    Table: TABLE,
    ScheduleRole: SCHEDULE_ROLE,
    ...Object.fromEntries(resources),
  })

  for (const [index, [type, properties]] of rows.entries()) {
    for (const name of properties) {
      const warnings = cloud
        .warnings()
        .filter((text) => text.includes(`Resource${index}`) && text.includes(name))
      expect(warnings, `${name} of ${type}`).toHaveLength(1)
    }
  }
})
