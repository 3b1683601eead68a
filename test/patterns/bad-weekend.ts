// Puts a pattern that the manual teaches through a bad weekend. IAM is enforced, and every event arrives twice.
//
//   const weekend = await setUpBadWeekend((app, providerUrl) => {   // once, at the top of a test file
//     const { stack, outbox, table } = addGuideStack(app)           // or stacks of your own
//     const handler = recipeFunction(stack, 'Mailer', 'email/mailer.ts')   // or `pageFunction`, for a page's block
//     handler.addEnvironment('EMAIL_URL', `${providerUrl}/mails`)
//     outbox.addConsumer(receipts, { handler, inbox: { table }, retry: { giveUpAfter: Duration.hours(4) } })
//   })
//
//   const outage = weekend.provider.fail('mails')
//   await weekend.publish(receiptRequested, { aggregateId: '1', data })
//   await weekend.endAfter('3d', outage)
//   await weekend.redrive('Receipts')
//   expect(weekend.provider.effects('mails')).toHaveLength(1)
//
// Give a pattern each of these that can affect it, with two events of one aggregate, and assert the business result:
//
//   it fails for three hours      `provider.fail` or `failWrites`, and then `endAfter('3h', failure)`
//   a redrive on the third day    `endAfter('3d', failure)` and `redrive`. The provider has forgotten its keys by then.
//   its data changes              `put`, `transact` or `db`, before the failure ends
//   a failure after its call      `failWrites`, `failInboxRecord`, or `provider.fail` with `takesEffect`
//
// A day of retries is about 300 tries for each event, so set `giveUpAfter` unless the result depends on it. Failures
// can select an aggregate, which lets several cases share one weekend.

import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument, paginateScan } from '@aws-sdk/lib-dynamodb'
import { App } from 'aws-cdk-lib'
import { Outbox, type OutboxEvent, type Transaction } from 'serverless-outbox'
import { AwsError, type Duration, LocalCloud, loadIamSimulator } from 'serverless-outbox/local'
import { afterAll, expect, vi } from 'vitest'
import { SEED } from '../../local/test/support/seed.js'
import { runCli } from '../support/cli/run-cli.js'
import { bundleQuietly } from '../support/output.js'
import { type Failure, FakeProvider, PROVIDER_URL } from './fake-provider.js'
import { GUIDE_SERVICE, type Service } from './guide-stack.js'

type Item = Record<string, unknown>

interface Detail {
  readonly metadata: { readonly eventId: string; readonly aggregateId: string }
  readonly data: Item
}

/** The longest wait between two tries, and a sweep. */
const CATCH_UP = '17m'

/** Starts a local cloud and a provider for all tests of a file. */
export async function setUpBadWeekend(
  define: (app: App, providerUrl: string) => void,
  service: Service = GUIDE_SERVICE,
): Promise<BadWeekend> {
  const provider = new FakeProvider(() => cloud.clock.now())
  const app = new App({
    context: { 'aws:cdk:enable-path-metadata': true, 'aws:cdk:enable-asset-metadata': true },
  })
  bundleQuietly(() => define(app, PROVIDER_URL))
  const authoriser = await loadIamSimulator()
  const cloud: LocalCloud = await LocalCloud.start({
    assembly: app.synth().directory,
    authoriser,
    seed: SEED,
    outsideApis: (request) => provider.answer(request),
  })
  cloud.intercept(async ({ operation }, next) => {
    if (operation === 'PutEvents') await next()
    return next()
  })
  const weekend = new BadWeekend(cloud, provider, service)
  afterAll(() => cloud.stop().finally(() => weekend.db.destroy()))
  return weekend
}

/** Tables and functions are named by their construct paths. A table defaults to the handlers' own. */
export class BadWeekend {
  readonly cloud: LocalCloud
  readonly provider: FakeProvider
  readonly db: DynamoDBDocument
  readonly #service: Service

  constructor(cloud: LocalCloud, provider: FakeProvider, service: Service) {
    this.cloud = cloud
    this.provider = provider
    this.db = DynamoDBDocument.from(new DynamoDBClient(cloud.clientConfig))
    this.#service = service
  }

  /** Commits to the outbox's table, and waits for the consumers. Until its first `await`, `work` sees the cloud's date. */
  async transact(work: (tx: Transaction) => unknown): Promise<void> {
    const { stack, source } = this.#service
    const { clock } = this.cloud
    const tableName = this.cloud.physicalId(`${stack}/Outbox/Table`)
    await new Outbox({ client: this.db, tableName, source, clock }).transact((tx) => {
      vi.setSystemTime(clock.now())
      try {
        return work(tx)
      } finally {
        vi.useRealTimers()
      }
    })
    await this.cloud.quiet()
  }

  publish<Input>(type: { create(input: Input): OutboxEvent }, ...inputs: NoInfer<Input>[]): Promise<void> {
    return this.transact((tx) => {
      for (const input of inputs) tx.publish(type.create(input))
    })
  }

  /** The events of this type that reached a bus, without their duplicates. */
  published(eventType: string): Detail[] {
    const details = this.cloud
      .events()
      .filter(({ envelope }) => envelope['detail-type'] === eventType)
      .map(({ detailText }): Detail => JSON.parse(detailText))
    return [...new Map(details.map((detail) => [detail.metadata.eventId, detail])).values()]
  }

  async put(Item: Item, table: string = this.#service.table): Promise<void> {
    await this.db.put({ TableName: this.cloud.physicalId(table), Item })
  }

  /** The items whose `pk` has this prefix, sorted by their keys, and without their revisions. */
  async items(prefix: string, table: string = this.#service.table): Promise<Item[]> {
    const all: Item[] = []
    const pages = paginateScan({ client: this.db }, { TableName: this.cloud.physicalId(table) })
    for await (const { Items = [] } of pages) all.push(...Items.map(({ obRevision: _, ...item }) => item))
    const keyOf = ({ pk, sk }: Item): string => `${pk} ${sk}`
    return all
      .filter(({ pk }) => String(pk).startsWith(prefix))
      .sort((one, other) => keyOf(one).localeCompare(keyOf(other)))
  }

  /** Fails a function's transactions whose request contains all of these texts, such as a key. Its handler still runs. */
  failWrites(caller: string, ...texts: string[]): Failure {
    return this.#fail(caller, 'TransactWriteItems', texts)
  }

  /** With `effects: 'outside'`, fails the inbox's record after the handler has returned. */
  failInboxRecord(caller: string, eventId = ''): Failure {
    return this.#fail(caller, 'UpdateItem', ['COMPLETED', eventId])
  }

  /** Lets the time pass, checks that each failure hit a call, ends them, and waits for the retries. */
  async endAfter(duration: Duration, ...failures: Failure[]): Promise<void> {
    await this.cloud.clock.skip(duration)
    for (const failure of failures) failure.end()
    for (const { name, hits } of failures) expect(hits, `failed calls of ${name}`).toBeGreaterThan(0)
    await this.cloud.clock.skip(CATCH_UP)
  }

  /** Runs `outbox redrive --all --include-old`, checks that it found a dead letter, and waits for the consumer. */
  async redrive(consumer: string, stack?: string): Promise<void> {
    const result = await this.command(['redrive', '--all', '--include-old', '--consumer', consumer], stack)
    expect(result, result.error).toMatchObject({ code: 0, out: expect.stringMatching(/\b[1-9]\d* redriven/) })
    await this.cloud.clock.skip(CATCH_UP)
  }

  /** Runs a command that changes something, with `--yes`. */
  command(words: readonly string[], stack: string = this.#service.stack): ReturnType<typeof runCli> {
    const { endpoint, region, clientConfig } = this.cloud
    vi.stubEnv('AWS_ACCESS_KEY_ID', clientConfig.credentials.accessKeyId)
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', clientConfig.credentials.secretAccessKey)
    return runCli([...words, '--yes', '--stack', stack, '--endpoint-url', endpoint, '--region', region])
  }

  #fail(path: string, failing: string, texts: readonly string[]): Failure {
    const logicalId = this.cloud.logicalId(path)
    const end = this.cloud.intercept(({ caller, operation, input }, next) => {
      if (caller.name !== logicalId || operation !== failing) return next()
      if (!texts.every((text) => JSON.stringify(input).includes(text))) return next()
      failure.hits++
      // The SDK does not retry this error, so a try costs one call.
      throw new AwsError('InjectedFailure', 'The test has failed this write.')
    })
    const failure: Failure = { name: [path, failing, ...texts].join(' '), hits: 0, end }
    return failure
  }
}
