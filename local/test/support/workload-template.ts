import { TABLE } from './templates.js'

const at = (path: string): object => ({ Metadata: { 'aws:cdk:path': `Shop/${path}/Resource` } })

function role(service: string, Action: string): object {
  const policy = (statement: object): object => ({
    Version: '2012-10-17',
    Statement: [{ Effect: 'Allow', ...statement }],
  })
  return {
    Type: 'AWS::IAM::Role',
    Properties: {
      AssumeRolePolicyDocument: policy({ Action: 'sts:AssumeRole', Principal: { Service: service } }),
      Policies: [{ PolicyName: 'table', PolicyDocument: policy({ Action, Resource: '*' }) }],
    },
  }
}

/** A table, the container `Shop/Task/web` that may update its items, and the function `Shop/Reader` that may get them. */
export function workloadResources(more: Record<string, unknown> = {}): Record<string, unknown> {
  const variables = { OUTBOX_TABLE_NAME: { Ref: 'Table' }, ...more }
  return {
    Table: TABLE,
    TaskRole: role('ecs-tasks.amazonaws.com', 'dynamodb:UpdateItem'),
    ReaderRole: role('lambda.amazonaws.com', 'dynamodb:GetItem'),
    Task: {
      Type: 'AWS::ECS::TaskDefinition',
      ...at('Task'),
      Properties: {
        TaskRoleArn: { 'Fn::GetAtt': ['TaskRole', 'Arn'] },
        ContainerDefinitions: [
          { Name: 'proxy', Image: { 'Fn::ImportValue': 'Image' } },
          {
            Name: 'web',
            Environment: Object.entries(variables).map(([Name, Value]) => ({ Name, Value })),
            Secrets: ['API_KEY', 'PASSWORD'].map((Name) => ({ Name, ValueFrom: `/shop/${Name}` })),
          },
        ],
      },
    },
    Reader: {
      Type: 'AWS::Lambda::Function',
      ...at('Reader'),
      Properties: {
        Runtime: 'nodejs26.x',
        Handler: 'index.handler',
        Code: { ZipFile: 'exports.handler = async () => "ran"' },
        Role: { 'Fn::GetAtt': ['ReaderRole', 'Arn'] },
        Environment: {
          Variables: { OUTBOX_TABLE_NAME: { Ref: 'Table' }, AWS_LAMBDA_EXEC_WRAPPER: '/opt/bootstrap' },
        },
      },
    },
  }
}
