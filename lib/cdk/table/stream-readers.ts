import { CfnResource } from 'aws-cdk-lib'
import { CfnGlobalTable, type ITable } from 'aws-cdk-lib/aws-dynamodb'
import { CfnEventSourceMapping } from 'aws-cdk-lib/aws-lambda'
import { CfnPipe } from 'aws-cdk-lib/aws-pipes'
import type { IConstruct } from 'constructs'
import { streamReaderRisks } from '../../table-advice.js'
import { finalProperty } from '../synth/final-values.js'
import { resourceOf, resourcesIn } from '../synth/resource-type.js'
import type { Warning } from '../synth/validation.js'
import { riskWarning } from './table-warnings.js'

/** Call this at synth, because the app may add stream readers after it creates the outbox. */
export function streamReaderWarnings(outbox: IConstruct, table: ITable, streamArn: string): Warning[] {
  const app = outbox.node.root
  // Compared unresolved, because sources in other stacks or Regions cannot be resolved here.
  const isStream = (arn: string | undefined): boolean => arn === streamArn || arn === table.tableStreamArn
  const readers = [
    ...resourcesIn(app, CfnEventSourceMapping).filter(({ eventSourceArn }) => isStream(eventSourceArn)),
    ...resourcesIn(app, CfnPipe).filter(({ source }) => isStream(source)),
  ]
  return streamReaderRisks(readers.map(pathOf), isGlobal(table)).map(riskWarning)
}

function pathOf({ node }: IConstruct): string {
  return node.path.replace(/\/Resource$/, '')
}

function isGlobal(table: ITable): boolean {
  const resource = resourceOf(table, CfnGlobalTable)
  if (resource === undefined) return table.node.findAll().some(isReplicaOfTable)
  const replicas = finalProperty(resource, 'replicas')
  return Array.isArray(replicas) && replicas.length > 1
}

/** A `Table` creates each of its `replicationRegions` with a custom resource. */
function isReplicaOfTable(construct: IConstruct): boolean {
  return CfnResource.isCfnResource(construct) && construct.cfnResourceType === 'Custom::DynamoDBReplica'
}
