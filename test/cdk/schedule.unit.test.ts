import { Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { describe, expect, it } from 'vitest'
import { functionSchedule, KEEPER_INTERVAL } from '../../lib/cdk/schedule.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { resource, setUpOutboxStack } from '../support/cdk/outbox-stack.js'
import { type Attempt, simulator } from './simulated-iam.js'

const defaultTemplate = setUpOutboxStack().template()
const SWEEPER = 'arn:aws:lambda:eu-west-1:111122223333:function:sweeper'

describe("the schedule's role", () => {
  const schedule = simulator(defaultTemplate, 'OutboxSweepScheduleRoleDefaultPolicy')

  it('may invoke the sweeper', async () => {
    expect(await schedule({ action: 'lambda:InvokeFunction', resource: SWEEPER })).toBe('Allowed')
  })

  it.each<[string, Attempt]>([
    ['another function', { action: 'lambda:InvokeFunction', resource: `${SWEEPER}-other` }],
    ['a version of the sweeper', { action: 'lambda:InvokeFunction', resource: `${SWEEPER}:1` }],
    ['the sweeper as $LATEST', { action: 'lambda:InvokeFunction', resource: `${SWEEPER}:$LATEST` }],
  ])('may not invoke %s', async (_, attempt) => {
    expect(await schedule(attempt)).toBe('ImplicitlyDenied')
  })

  it('can only be assumed by EventBridge Scheduler for this account', () => {
    const { AssumeRolePolicyDocument } = resource(
      defaultTemplate,
      'AWS::IAM::Role',
      'OutboxSweepScheduleRole',
    ).Properties
    expect(AssumeRolePolicyDocument).toMatchObject({
      Statement: [
        {
          Effect: 'Allow',
          Action: 'sts:AssumeRole',
          Principal: { Service: 'scheduler.amazonaws.com' },
          Condition: {
            StringEquals: {
              'aws:SourceAccount': { Ref: 'AWS::AccountId' },
              'aws:SourceArn': {
                'Fn::Join': [
                  '',
                  [
                    'arn:',
                    { Ref: 'AWS::Partition' },
                    ':scheduler:',
                    { Ref: 'AWS::Region' },
                    ':',
                    { Ref: 'AWS::AccountId' },
                    ':schedule-group/default',
                  ],
                ],
              },
            },
          },
        },
      ],
    })
  })
})

it("a schedule's input has what was added to it after the schedule was created", () => {
  const stack = new Stack()
  const consumers: string[] = []
  const options = { description: 'Keeps', interval: KEEPER_INTERVAL, target: handlerFunction(stack) }
  functionSchedule(stack, 'Schedule', { ...options, input: { consumers } })
  consumers.push('Mail')
  Template.fromStack(stack).hasResourceProperties('AWS::Scheduler::Schedule', {
    Target: { Input: '{"consumers":["Mail"]}' },
  })
})
