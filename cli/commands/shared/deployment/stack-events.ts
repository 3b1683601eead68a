// Fetches a stack's events, newest first. Each page leads to the next one and remembers it, so readers that go back to
// different times share their calls. A page keeps only what the commands need, because properties can contain secrets.
// https://docs.aws.amazon.com/AWSCloudFormation/latest/APIReference/API_DescribeStackEvents.html

import { DescribeStackEventsCommand, type StackEvent } from '@aws-sdk/client-cloudformation'
import { ENVIRONMENT } from '../../../../lib/environment.js'
import { isPlainObject, parseJson } from '../../../../lib/util/json.js'
import type { Feedback } from '../../operation.js'
import type { AwsClients } from '../aws/clients.js'
import { StackContents } from '../aws/stack-contents.js'
import { parseDeployedRoute } from './deployed-route.js'
import {
  type Change,
  type EventPage,
  FUNCTION,
  type ParsedEvent,
  parseStackName,
  type Resource,
  type StackEvents,
  SUBSCRIPTION_TYPES,
  USUAL_PAGES,
} from './stack-history.js'

export type ReadFeedback = Pick<Feedback, 'note' | 'progress'>

const KEPT_TYPES = /^AWS::(SQS::Queue|S3::Bucket|DynamoDB::(Global)?Table|CloudFormation::Stack)$/
/** At this page, the user learns how to shorten the read. */
const SLOW_PAGES = 100

/** Reads the first page. @param stack its name, or its ID if it may have been deleted @throws the SDK's error */
export async function openStackEvents(
  clients: AwsClients,
  stack: string,
  feedback?: ReadFeedback,
): Promise<StackEvents> {
  const name = parseStackName(stack)
  let id: string | undefined
  const readPage = async (number: number, token?: string): Promise<EventPage> => {
    if (number > USUAL_PAGES)
      feedback?.progress(() => `Reading page ${number} of the events of stack ${name}`)
    if (number === SLOW_PAGES)
      feedback?.note(
        `Reading the events of stack ${name} back to the last deployment of each rule and function. To shorten later runs, deploy a change to all of them, such as a new stack tag. That takes full effect after 35 days.`,
      )
    const { StackEvents = [], NextToken } = await clients.cloudFormation.send(
      new DescribeStackEventsCommand({ StackName: stack, NextToken: token }),
    )
    id ??= StackEvents[0]?.StackId
    let next: Promise<EventPage> | undefined
    const readNext = (): Promise<EventPage> => {
      next ??= readPage(number + 1, NextToken)
      return next
    }
    return { events: StackEvents.map(parseEvent), readNext: NextToken ? readNext : undefined }
  }
  const firstPage = await readPage(1)
  return { name, id, firstPage, resources: await listCurrentResources(clients, stack) }
}

function parseEvent(event: StackEvent): ParsedEvent {
  const { LogicalResourceId: logicalId = '', PhysicalResourceId: physicalId } = event
  const { ResourceType: type = '', ResourceStatus: status = '' } = event
  const at = event.Timestamp?.getTime()
  if (physicalId === event.StackId) return { at, stackStatus: status }
  if (!physicalId || !/_(COMPLETE|SKIPPED)$/.test(status)) return { at }
  if (!SUBSCRIPTION_TYPES.includes(type) && !KEPT_TYPES.test(type)) return { at }
  const variables = type === FUNCTION ? parseOutboxVariables(event.ResourceProperties) : undefined
  const route = parseDeployedRoute(type, event.ResourceProperties)
  return { at, change: { logicalId, physicalId, type, status, ...variables, route } }
}

async function listCurrentResources(clients: AwsClients, stack: string): Promise<Resource[]> {
  const { resources } = await StackContents.list(clients, stack)
  return resources
    .filter(
      ({ ResourceStatus }) => ResourceStatus !== 'DELETE_COMPLETE' && ResourceStatus !== 'DELETE_SKIPPED',
    )
    .map(({ LogicalResourceId = '', PhysicalResourceId = '', ResourceType = '' }) => ({
      logicalId: LogicalResourceId,
      physicalId: PhysicalResourceId,
      type: ResourceType,
    }))
}

/** The function's other variables may be secrets, so they are not kept. */
function parseOutboxVariables(
  properties: string | undefined,
): Pick<Change, 'variables' | 'relayVariables'> | undefined {
  const variables = ['Environment', 'Variables'].reduce<unknown>(
    (outer, name) => (isPlainObject(outer) ? outer[name] : undefined),
    parseJson(properties),
  )
  if (!isPlainObject(variables)) return undefined
  const marks = [ENVIRONMENT.consumerName, ENVIRONMENT.keeperQueueName, ENVIRONMENT.relayMappingId]
  const own = Object.fromEntries(
    Object.values(ENVIRONMENT).flatMap((name) =>
      name in variables ? [[name, String(variables[name])]] : [],
    ),
  )
  if (marks.some((name) => name in own)) return { variables: own }
  return ENVIRONMENT.retentionSeconds in own ? { relayVariables: own } : undefined
}
