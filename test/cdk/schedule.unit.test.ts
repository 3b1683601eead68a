import { describe, expect, it } from 'vitest'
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
