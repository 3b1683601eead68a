import { createHash } from 'node:crypto'
import type * as Constructs from 'serverless-outbox/cdk'
import { replacingProperties } from '../cloudformation/schemas.js'
import { type Features, type Resource, type Shape, synthesiseCompanyApp, type Templates } from './app.js'
import { passedLimits } from './passed-limits.js'

/** The file in each release's folder. */
export const COMPANY_FILE = 'company-app.json'

/** What a later version must not change about a deployed app. */
export interface Summary {
  readonly exports: readonly string[]
  /** By `<stack>/<logical ID>`: the type, the retention, and a hash of each property whose change replaces the resource. */
  readonly resources: Readonly<Record<string, string>>
}

export interface Recording extends Summary {
  readonly shape: Shape
}

const MAX_RESOURCES = 500

/** Finds the largest app that fits with these constructs, and returns the content of `COMPANY_FILE`. */
export function recordCompanyApp(constructs: typeof Constructs, features: Features): string {
  // The test validates today's templates, and this would take seconds for each try.
  process.env['CDK_VALIDATION'] = 'false'
  const fits = (shape: Shape): boolean => {
    try {
      return passedLimits(synthesiseCompanyApp(constructs, shape)).length === 0
    } catch (error) {
      if (String(error).includes('greater than allowed maximum')) return false
      throw error
    }
  }
  const empty = { ...features, consumers: 0, operated: 0, parameters: 0 }
  const consumers = largest(MAX_RESOURCES / 10, (n) => fits({ ...empty, consumers: n }))
  const operated = largest(consumers, (n) => fits({ ...empty, consumers, operated: n }))
  const parameters = largest(32, (n) => fits({ ...empty, consumers, operated, parameters: n }))
  const shape = { ...features, consumers, operated, parameters }
  const recording: Recording = { shape, ...summarise(synthesiseCompanyApp(constructs, shape)) }
  return `${JSON.stringify(recording, undefined, 1)}\n`
}

function largest(max: number, fits: (n: number) => boolean): number {
  let [low, high] = [0, max]
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if (fits(middle)) low = middle
    else high = middle - 1
  }
  return low
}

export function summarise(templates: Templates): Summary {
  const stacks = Object.entries(templates)
  return {
    exports: stacks.flatMap(([, { Outputs = {} }]) =>
      Object.values(Outputs).flatMap(({ Export }) => Export?.Name ?? []),
    ),
    resources: Object.fromEntries(
      stacks.flatMap(([stack, { Resources }]) =>
        Object.entries(Resources).map(([id, resource]) => [`${stack}/${id}`, identity(resource)]),
      ),
    ),
  }
}

function identity({ Type, Properties = {}, DeletionPolicy, UpdateReplacePolicy }: Resource): string {
  const hashes = replacingProperties(Type)
    .filter((name) => name in Properties)
    .map(
      (name) =>
        `${name}=${createHash('sha256').update(JSON.stringify(Properties[name])).digest('hex').slice(0, 6)}`,
    )
  const retained = [DeletionPolicy, UpdateReplacePolicy].filter((policy) => policy === 'Retain')
  return [Type, ...retained, ...hashes].join(' ')
}

/** The resources that an upgrade would replace, remove or stop retaining. Those that give way may go. */
export function replacedResources(before: Summary, after: Summary, givesWay: RegExp): string[] {
  return Object.entries(before.resources).flatMap(([id, was]) => {
    const is = after.resources[id]
    if (is === was || (is === undefined && givesWay.test(id))) return []
    return [`${id}: was ${was}, is ${is ?? 'gone'}`]
  })
}

/** A removed export blocks the upgrade, and an added one blocks the rollback. */
export function changedExports(before: Summary, after: Summary): string[] {
  return [
    ...before.exports.filter((name) => !after.exports.includes(name)).map((name) => `removed ${name}`),
    ...after.exports.filter((name) => !before.exports.includes(name)).map((name) => `added ${name}`),
  ]
}
