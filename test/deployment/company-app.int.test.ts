import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as constructs from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { groupBy } from '../../lib/util/collections.js'
import { RELEASES, recorded, releaseConstructs } from '../support/earlier-releases.js'
import { asTemplate } from './cloudformation/deployed-template.js'
import { schemaErrors, unsettableProperties } from './cloudformation/schemas.js'
import { type Resource, synthesiseCompanyApp, type Templates } from './company/app.js'
import { companyFindings } from './company/findings.js'
import { passedLimits } from './company/passed-limits.js'
import {
  COMPANY_FILE,
  changedExports,
  type Recording,
  replacedResources,
  summarise,
} from './company/recording.js'

/** What a full stack may lose. Nothing that holds data belongs here. */
const GIVES_WAY = /PlaceholderQueue|HeartbeatQueue/

/** docs/upgrading.md has an order of deployments for the exports that this release added. */
const LAST_NEW_EXPORTS = '0.3.0'

function invalidProperties(templates: Templates): string[] {
  const folder = mkdtempSync(join(tmpdir(), 'company-'))
  const paths = Object.entries(templates).map(([stack, template]) => {
    const path = join(folder, `${stack}.template.json`)
    writeFileSync(path, JSON.stringify(template))
    return path
  })
  return [
    ...[...schemaErrors(paths).values()].flat(),
    ...Object.values(templates).flatMap((template) => unsettableProperties(asTemplate(template))),
  ]
}

const recordings = RELEASES.map((version) => {
  const before: Recording = JSON.parse(recorded(version, COMPANY_FILE))
  return { version, before }
})

/** Releases that filled the same app share its templates. */
const shapes = [...groupBy(recordings, ({ before }) => JSON.stringify(before.shape))].map(
  ([shape, group]) => {
    let templates: Templates | undefined
    const today = () => (templates ??= synthesiseCompanyApp(constructs, JSON.parse(shape)))
    return { group, versions: group.map(({ version }) => version).join(', '), today }
  },
)

const apps = shapes.flatMap(({ group, today }) => group.map((recording) => ({ ...recording, today })))

describe.each(shapes)("a company's app that was full with $versions", ({ today }) => {
  it("passes the CDK's validation, and has only properties that CloudFormation knows", () => {
    expect(invalidProperties(today())).toEqual([])
  })

  it("stays within AWS's limits", () => {
    expect(passedLimits(today())).toEqual([])
  })
})

describe.each(apps)("a company's app that is upgraded from $version", ({ version, before, today }) => {
  it('keeps its resources', () => {
    expect(replacedResources(before, summarise(today()), GIVES_WAY)).toEqual([])
  })

  it('has no new finding with cdk-nag 2 or 3', async () => {
    const release = await releaseConstructs(version)
    for (const customBus of new Set([false, before.shape.customBus])) {
      const features = { customBus, ownQueue: customBus && before.shape.ownQueue }
      const was = companyFindings(release, release, features)
      const is = companyFindings(constructs, release, features)
      for (const nag of [2, 3] as const) {
        expect(is[nag].join()).toContain('Managed/Resource AwsSolutions-IAM5[Resource::*]')
        expect
          .soft(
            is[nag].filter((finding) => !was[nag].includes(finding)),
            `cdk-nag ${nag}`,
          )
          .toEqual([])
      }
    }
  })

  it(`loses no export, and has gained none since ${LAST_NEW_EXPORTS}`, () => {
    const mayGain = RELEASES.indexOf(version) < RELEASES.indexOf(LAST_NEW_EXPORTS)
    const changes = changedExports(before, summarise(today()))
    expect(changes.filter((change) => !(mayGain && change.startsWith('added')))).toEqual([])
  })
})

describe('the checks report', () => {
  const { before, today } = apps.at(-1) ?? expect.unreachable('No release is recorded')

  /** Today's templates, after a change to the first resource whose logical ID starts with the prefix. */
  function changed(prefix: string, change: (resource: Required<Resource>) => unknown): Templates {
    const templates = structuredClone(today())
    const found = Object.values(templates)
      .flatMap(({ Resources }) => Object.entries(Resources))
      .find(([id]) => id.startsWith(prefix))
    change((found ?? expect.unreachable(`No resource begins with ${prefix}`))[1] as Required<Resource>)
    return templates
  }

  it('an unknown property', () => {
    const templates = changed('OutboxCustomEventBus', ({ Properties }) =>
      Object.assign(Properties, { tags: [] }),
    )
    const Resources = Object.fromEntries(
      Object.entries(templates['OrdersProd']?.Resources ?? {}).filter(([, { Type }]) =>
        Type.endsWith('::EventBus'),
      ),
    )
    // Once by the CDK's validation, and once by the schema.
    expect(invalidProperties({ OrdersProd: { Resources } })).toEqual([
      expect.stringMatching(/OutboxCustomEventBus.*'tags'/),
      expect.stringContaining('.tags cannot be set'),
    ])
  })

  it.each<[string, (resource: Required<Resource>) => unknown]>([
    ['a replaced resource', ({ Properties }) => Object.assign(Properties, { QueueName: 'shipping' })],
    ['a resource that is no longer retained', (queue) => Object.assign(queue, { DeletionPolicy: 'Delete' })],
  ])('%s', (_, change) => {
    const after = summarise(changed('OutboxShipping0Queue', change))
    expect(replacedResources(before, after, GIVES_WAY)).toEqual([expect.stringContaining('Shipping0Queue')])
  })

  it('a removed resource', () => {
    const resources = Object.entries(before.resources).filter(([id]) => !id.includes('/OutboxTable'))
    const after = { ...before, resources: Object.fromEntries(resources) }
    expect(replacedResources(before, after, GIVES_WAY)).toEqual([expect.stringMatching(/OutboxTable.*gone/)])
  })

  it("an imported role's policy that is too large", () => {
    const templates = changed('OnCallPolicy', ({ Properties }) => {
      const { Statement } = Properties['PolicyDocument'] as { Statement: unknown[] }
      Statement.push(...Statement)
    })
    expect(passedLimits(templates)).toEqual([expect.stringMatching(/^OnCall: at most 10240 characters/)])
  })

  it('one resource too many', () => {
    const templates = structuredClone(today())
    const resources = templates['OrdersProd']?.Resources ?? {}
    for (let n = Object.keys(resources).length; n <= 500; n += 1)
      resources[`Topic${n}`] = { Type: 'AWS::SNS::Topic' }
    expect(passedLimits(templates)).toEqual(['template: at most 500 resources, got 501'])
  })

  it('an added and a removed export', () => {
    const templates = structuredClone(today())
    const outputs = templates['OrdersProd']?.Outputs ?? {}
    const [first = ''] = Object.keys(outputs)
    outputs[first] = { Value: 'value', Export: { Name: 'New' } }
    expect(changedExports(before, summarise(templates))).toEqual([`removed OrdersProd:${first}`, 'added New'])
  })
})
