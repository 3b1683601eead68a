// Compares docs/reference/permissions.md with the statements that the grants write.

import { readFileSync } from 'node:fs'
import { App, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam'
import { Key } from 'aws-cdk-lib/aws-kms'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { shipping } from './guide-shop-events.js'

const PAGE = readFileSync('docs/reference/permissions.md', 'utf8')
const ACTION = /`(?:([a-z0-9]+):)?([A-Z][a-z]+[A-Za-z]*)`/g

interface Statement {
  readonly Effect: 'Allow' | 'Deny'
  readonly Action: string | readonly string[]
}

function section(heading: string): string {
  return PAGE.split(/^## /m).find((text) => text.startsWith(`${heading}\n`)) ?? expect.unreachable(heading)
}

/** An action without a prefix belongs to the service of the one before it. */
function actionsIn(text: string, firstService = ''): Set<string> {
  let service = firstService
  return new Set(
    text.matchAll(ACTION).map(([, prefix, name]) => {
      service = prefix ?? service
      return `${service}:${name}`
    }),
  )
}

/** What a role may do after these grants, on an outbox with a key, both archives and both kinds of bus. */
function allowedBy(grant: (outbox: TransactionalOutbox, role: Role) => unknown): Set<string> {
  const stack = new Stack(new App(), 'Shop', { env: { region: 'eu-west-1' } })
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    source: 'shop.orders',
    encryptionKey: new Key(stack, 'Key'),
    archive: true,
    eventArchive: true,
    customEventBus: true,
    migration: 'listen',
    monitoring: { topic: new Topic(stack, 'Alarms') },
  })
  outbox.addConsumer(shipping, { handler: handlerFunction(stack) })
  const role = new Role(stack, 'Grantee', { assumedBy: new AccountRootPrincipal() })
  grant(outbox, role)

  const template = Template.fromStack(stack)
  const statements = ['AWS::IAM::Policy', 'AWS::IAM::ManagedPolicy']
    .flatMap((type) => Object.values(template.findResources(type)))
    .filter(({ Properties }) => JSON.stringify(Properties.Roles ?? []).includes('"Grantee'))
    .flatMap(({ Properties }): Statement[] => Properties.PolicyDocument.Statement)
  return new Set(statements.filter(({ Effect }) => Effect === 'Allow').flatMap(({ Action }) => Action))
}

it('names only grants that exist', () => {
  const owners = { outbox: TransactionalOutbox.prototype, consumer: OutboxConsumer.prototype }
  for (const [name, owner] of Object.entries(owners)) {
    const grants = [...PAGE.matchAll(new RegExp(`\`${name}\\.(grant\\w+)`, 'g'))]
    expect(grants).not.toEqual([])
    for (const [, grant = ''] of grants) expect(owner).toHaveProperty(grant)
  }
})

it("lists the on-call role's actions", () => {
  const listed = actionsIn(section('Your own policy'))
  const allowed = allowedBy((outbox, role) => outbox.grantOnCall(role))
  expect([...listed.difference(allowed)]).toEqual([])
  // The grants allow more with a table's key than the commands use.
  const unused = ['DescribeKey', 'GenerateDataKeyWithoutPlaintext', 'ReEncryptFrom', 'ReEncryptTo']
  expect(allowed.difference(listed)).toEqual(new Set(unused.map((action) => `kms:${action}`)))
})

it("lists a writer's actions", () => {
  const text = section('A writer').replace(/^\| deny .*$/gm, '')
  const listed = actionsIn(text.replace('`TransactWriteItems`', ''), 'dynamodb')
  expect(allowedBy((outbox, role) => outbox.grantReadWrite(role))).toEqual(listed)
})
