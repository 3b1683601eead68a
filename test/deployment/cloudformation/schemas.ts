import { loadAwsServiceSpecSync } from '@aws-cdk/aws-service-spec'
import type { PropertyType, ResourceProperties, SpecDatabase } from '@aws-cdk/service-spec-types'
import { App, CloudFormationValidatePlugin } from 'aws-cdk-lib'
import { isRecord, type JsonRecord } from '../../../local/cloud/core/json.js'
import type { DeployedTemplate } from './deployed-template.js'

/** Takes seconds to load, so all tests share it. */
const plugin = new CloudFormationValidatePlugin()

/**
 * Runs the CDK's template validation, and returns the errors and warnings for each template file. It checks types,
 * properties, values, references, cycles and counts against CloudFormation's schemas and cfn-lint's rules.
 */
export function schemaErrors(paths: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const { violations } = plugin.validate({
    appConstruct: new App(),
    templatePaths: [...paths],
    stackTemplates: paths.map((templatePath) => ({
      stackConstructPath: templatePath,
      templatePath,
      // The templates must be valid in any account and Region.
      accountId: undefined,
      region: undefined,
    })),
  })
  const errors = new Map<string, string[]>(paths.map((path) => [path, []]))
  for (const { ruleName, description, violatingResources } of violations)
    for (const { templatePath, resourceLogicalId } of violatingResources) {
      const error = `${ruleName} ${resourceLogicalId ?? 'template'}: ${description}`
      const found = errors.get(templatePath ?? '')
      if (found === undefined)
        throw new Error(`The validation reported an error without a known template: ${error}`)
      found.push(error)
    }
  return errors
}

/** CloudFormation's resource types. They also take seconds to load. */
export const database: SpecDatabase = loadAwsServiceSpecSync()

/** Finds what the CDK's validation misses: read-only properties, and a list where a map belongs. */
export function unsettableProperties({ resources }: DeployedTemplate): string[] {
  return [...resources].flatMap(([id, { Type, Properties }]) => {
    // These have no schema.
    if (Type === 'AWS::CDK::Metadata' || Type.startsWith('Custom::')) return []
    const [resource] = database.lookup('resource', 'cloudFormationType', 'equals', Type)
    return resource === undefined
      ? [`${id}: ${Type} is not a known type`]
      : checkProperties(id, resource.properties, Properties)
  })
}

function checkProperties(path: string, properties: ResourceProperties, values: JsonRecord): string[] {
  return Object.entries(values).flatMap(([name, value]) => {
    const property = properties[name]
    const at = `${path}.${name}`
    return property === undefined ? [`${at} cannot be set`] : checkValue(at, property.type, value)
  })
}

function checkValue(path: string, type: PropertyType, value: unknown): string[] {
  if (isIntrinsic(value)) return []
  if (type.type === 'array')
    return Array.isArray(value)
      ? value.flatMap((one, index) => checkValue(`${path}.${index}`, type.element, one))
      : []
  if (type.type === 'map')
    return isRecord(value)
      ? Object.entries(value).flatMap(([name, one]) => checkValue(`${path}.${name}`, type.element, one))
      : [`${path} must be a map`]
  if (type.type === 'ref')
    return isRecord(value)
      ? checkProperties(path, database.get('typeDefinition', type.reference.$ref).properties, value)
      : []
  return []
}

/** Whether the value is only known at deployment. */
function isIntrinsic(value: unknown): boolean {
  if (!isRecord(value)) return false
  const [name, ...others] = Object.keys(value)
  return others.length === 0 && (name === 'Ref' || name?.startsWith('Fn::') === true)
}
