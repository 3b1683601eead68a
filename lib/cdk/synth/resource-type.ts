// An app may have two copies of aws-cdk-lib, and `instanceof` only recognises the classes of one. These helpers go by
// the CloudFormation type instead.

import { CfnResource } from 'aws-cdk-lib'
import type { IConstruct } from 'constructs'

interface ResourceClass<Resource extends CfnResource> {
  readonly CFN_RESOURCE_TYPE_NAME: string
  readonly prototype: Resource
}

/** A plain `CfnResource` of the same type passes too, and has none of the class's properties. */
export function isResource<Resource extends CfnResource>(
  construct: IConstruct | undefined,
  { CFN_RESOURCE_TYPE_NAME: type }: ResourceClass<Resource>,
): construct is Resource {
  return construct !== undefined && CfnResource.isCfnResource(construct) && construct.cfnResourceType === type
}

/** The resource behind a construct. `undefined` if the construct is imported. */
export function resourceOf<Resource extends CfnResource>(
  { node }: IConstruct,
  type: ResourceClass<Resource>,
): Resource | undefined {
  return isResource(node.defaultChild, type) ? node.defaultChild : undefined
}

/** All resources of a type, in a scope and its children. */
export function resourcesIn<Resource extends CfnResource>(
  { node }: IConstruct,
  type: ResourceClass<Resource>,
): Resource[] {
  return node.findAll().filter((construct) => isResource(construct, type))
}
