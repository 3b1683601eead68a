import { CfnResource, Duration, Lazy, Reference, Stack, Tokenization } from 'aws-cdk-lib'
import type { IConstruct } from 'constructs'
import { isObject } from '../../util/guards.js'
import { propertyOverrides, unwrapReference } from './cdk-internals.js'
import { TokenCollector } from './token-collector.js'

/**
 * A property as the template will have it. Aspects and escape hatches change resources after our constructors have
 * run, so call this from a lazy value or from a validation.
 *
 * @param construct a resource, or a construct that has one as its default child
 * @param path in camel case, for example `scalingConfig.maximumConcurrency`
 * @returns an object for a value that only the deployment knows
 */
export function finalProperty(construct: IConstruct, path: string): unknown {
  const resource = CfnResource.isCfnResource(construct) ? construct : construct.node.defaultChild
  if (resource === undefined) return undefined
  const [name = '', ...rest] = path.split('.')
  const stack = Stack.of(resource)
  const declared: unknown = stack.resolve(member(resource, name))
  const override = findOverride(resource, name)
  return rest.reduce(member, override === undefined ? declared : merge(declared, stack.resolve(override[1])))
}

/** Whether a final property is, or contains, a value that only the deployment knows. */
export function isDecidedAtDeployment(value: unknown): boolean {
  return isIntrinsic(value) || (isObject(value) && Object.values(value).some(isDecidedAtDeployment))
}

/** Whether a resolved value is a `Ref` or a function of CloudFormation. */
export function isIntrinsic(value: unknown): boolean {
  return isObject(value) && Object.keys(value).some(isIntrinsicName)
}

export function isIntrinsicName(key: string): boolean {
  return key === 'Ref' || key.startsWith('Fn::')
}

/** `undefined` if the property is not set, or if only the deployment knows it. */
export function finalNumber(construct: IConstruct, path: string): number | undefined {
  const value = finalProperty(construct, path)
  // CloudFormation also accepts numbers in quotes.
  const number = typeof value === 'string' ? Number(value) : value
  return typeof number === 'number' && Number.isInteger(number) ? number : undefined
}

/** Like `finalNumber`, for a property in seconds. */
export function finalDuration(construct: IConstruct, path: string): Duration | undefined {
  const value = finalNumber(construct, path)
  return value === undefined || value < 0 ? undefined : Duration.seconds(value)
}

/** Not cached, because one aspect may resolve the value before another aspect changes its inputs. */
export function lazyNumber(produce: () => number): number {
  return Lazy.uncachedNumber({ produce })
}

/** A duration in seconds, as the value of an environment variable. */
export function lazySecondsText(produce: () => Duration): string {
  return Lazy.uncachedString({ produce: () => String(produce().toSeconds()) })
}

/** The construct that a token refers to. `undefined` for plain text and for other tokens. */
export function referencedConstruct(value: string | undefined): IConstruct | undefined {
  const token = Tokenization.reverse(value, { failConcat: false })
  return token !== undefined && Reference.isReference(token) ? token.target : undefined
}

/**
 * The constructs that a final property refers to, in any stack. The resolved value would only have their logical IDs,
 * which two stacks can share.
 */
export function finalReferences(resource: CfnResource, name: string): IConstruct[] {
  const override = findOverride(resource, name)
  const resolver = new TokenCollector()
  Tokenization.resolve(override === undefined ? member(resource, name) : override[1], {
    scope: resource,
    resolver,
  })
  return resolver.tokens
    .map(unwrapReference)
    .filter(Reference.isReference)
    .map(({ target }) => target)
}

function findOverride(resource: IConstruct, name: string): [key: string, value: unknown] | undefined {
  return Object.entries(propertyOverrides(resource)).find(([key]) => camelCase(key) === name)
}

function merge(declared: unknown, override: unknown): unknown {
  if (Array.isArray(override)) return override.map((item) => merge(undefined, item))
  if (!isObject(override) || isIntrinsic(override)) return override
  // An override can address one item of a list by its index.
  const merged = Object.assign(Array.isArray(declared) ? [] : {}, isObject(declared) ? declared : {})
  for (const [key, value] of Object.entries(override))
    Reflect.set(merged, camelCase(key), merge(member(declared, camelCase(key)), value))
  return merged
}

/** `undefined` if the value is not an object. */
export function member(value: unknown, name: string): unknown {
  return isObject(value) ? Reflect.get(value, name) : undefined
}

function camelCase(name: string): string {
  return `${name.charAt(0).toLowerCase()}${name.slice(1)}`
}
