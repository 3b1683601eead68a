// Builds the production stack that each release's guide taught, with that release's constructs and with today's.
// The code comes from the guide in the release's commit, so recording a release adds its stack.

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { fullDiff, ResourceImpact } from '@aws-cdk/cloudformation-diff'
import { App, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { transformSync } from 'esbuild'
import { defineConsumer } from 'serverless-outbox'
import * as today from 'serverless-outbox/cdk'
import { beforeAll, describe, expect, it } from 'vitest'
import { runSample, sampleWith } from '../docs/stack-samples.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { checkOut, RELEASES, releaseConstructs } from '../support/earlier-releases.js'
import { orderPaid } from '../support/events.js'

const GUIDE = 'docs/guide/08-deploy.md'
/** The stack is made of the first block that has each text. */
const SAMPLES = ['new TransactionalOutbox(', 'outbox.grantOnCall(']

function readSamples(page: string, texts: readonly string[]): string {
  return texts.map((text) => sampleWith(page, text)).join('\n')
}

function readReleasedSamples(version: string, page: string, texts: readonly string[]): string {
  const folder = checkOut(version, [page])
  try {
    return readSamples(join(folder, page), texts)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

function synthesise(code: string, { TransactionalOutbox }: typeof today): Template {
  // The name is long, so that the names which are made from it get shortened.
  const stack = new Stack(new App(), 'Production-OrderService-Europe')
  const outbox = runSample<today.TransactionalOutbox>(stack, `${code}\nreturn outbox`, {
    TransactionalOutbox,
    ordersFunction: handlerFunction(stack, 'Orders'),
    shippingFunction: handlerFunction(stack, 'Shipping'),
    shipping: defineConsumer('Shipping', { events: [orderPaid], effects: 'transaction' }),
    shipments: new TableV2(stack, 'Shipments', {
      partitionKey: { name: 'pk', type: AttributeType.STRING },
      sortKey: { name: 'sk', type: AttributeType.STRING },
      timeToLiveAttribute: 'expiresAt',
    }),
  })
  // A second consumer brings the other kind of inbox, and shares a compact stack's keeper.
  outbox.addConsumer(defineConsumer('Mail', { events: [orderPaid], effects: 'outside' }), {
    handler: handlerFunction(stack, 'Mail'),
  })
  return Template.fromStack(stack)
}

const logicalIds = (template: Template): string[] => Object.keys(template.toJSON()['Resources']).sort()

/** The policies of the app's own roles and functions. */
function grantedPolicies(template: Template): [string, unknown][] {
  return ['AWS::IAM::Policy', 'AWS::IAM::ManagedPolicy']
    .flatMap((type) => Object.entries(template.findResources(type)))
    .filter(([id]) => /^(OnCall|Orders|Shipping|Mail)/.test(id))
    .map(([id, policy]) => [id, policy['Properties']])
}

describe.each(RELEASES.slice(RELEASES.indexOf('0.7.0')))("the guide's production stack of %s", (version) => {
  let before: Template
  let after: Template
  beforeAll(async () => {
    const code = readReleasedSamples(version, GUIDE, SAMPLES)
    before = synthesise(code, await releaseConstructs(version))
    after = synthesise(code, today)
  }, 120_000)

  it('gains and loses no resource', () => {
    expect(logicalIds(after)).toEqual(logicalIds(before))
  })

  it('has no resource replaced, so its data and the names of its roles and alarms stay', () => {
    const replaced = Object.entries(fullDiff(before.toJSON(), after.toJSON()).resources.changes)
      .filter(([, { changeImpact }]) =>
        [ResourceImpact.WILL_REPLACE, ResourceImpact.MAY_REPLACE].includes(changeImpact),
      )
      .map(([id]) => id)
    expect(replaced).toEqual([])
  }, 60_000)

  it('grants the same rights to the on-call role, the writer and the consumers', () => {
    expect(JSON.stringify(grantedPolicies(before))).toContain('dynamodb:DescribeTable')
    expect(grantedPolicies(after)).toEqual(grantedPolicies(before))
  })
})

it.each(RELEASES.slice(RELEASES.indexOf('0.9.0')))(
  "the table with the guide's own index of %s stays the same",
  async (version) => {
    const code = readReleasedSamples(version, 'docs/guide/09-change.md', ['tableProps:'])
    const [before, after] = [await releaseConstructs(version), today].map(({ TransactionalOutbox }) => {
      const stack = new Stack(new App(), 'Shop')
      runSample(stack, code, { TransactionalOutbox, AttributeType, yourProps: { source: 'shop' } })
      return Template.fromStack(stack).findResources('AWS::DynamoDB::GlobalTable')
    })
    expect(Object.values(before ?? {})[0]?.['Properties'].GlobalSecondaryIndexes).toHaveLength(2)
    expect(after).toEqual(before)
  },
)

it("the manual's replacement for `tableProps` gives 0.8.0 the same table", async () => {
  const [before, after] = [new Stack(new App(), 'Shop'), new Stack(new App(), 'Shop')]
  const yourProps = { source: 'shop' }
  // The page says that the rollback loses `deletionProtection`.
  const code = readSamples('docs/guide/09-change.md', ['tableProps:']).replace(
    'deletionProtection: true,',
    '',
  )
  runSample(before, code, { AttributeType, yourProps })
  const { TransactionalOutbox } = await releaseConstructs('0.8.0')
  const outbox = new TransactionalOutbox(after, 'Outbox', yourProps)
  const replacement = readSamples('docs/older-releases.md', ['addGlobalSecondaryIndex'])
  runSample(after, transformSync(replacement, { loader: 'ts' }).code, { AttributeType, outbox })
  const tableOf = (stack: Stack) => Template.fromStack(stack).findResources('AWS::DynamoDB::GlobalTable')
  expect(tableOf(after)).toEqual(tableOf(before))
})

it("today's guide has a stack that this test can build once it is released", () => {
  const template = synthesise(readSamples(GUIDE, SAMPLES), today)
  template.hasResourceProperties('AWS::DynamoDB::GlobalTable', {
    Replicas: [{ DeletionProtectionEnabled: true }],
  })
  expect(logicalIds(template)).toContainEqual(expect.stringMatching(/^OutboxVerifier/))
}, 60_000)

it('a release fails if its guide has no production stack', () => {
  expect(() => readSamples('CHANGELOG.md', SAMPLES)).toThrow(
    'Expected a block with `new TransactionalOutbox(`',
  )
})
