import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { App } from 'aws-cdk-lib'
import type { LocalCloud } from 'serverless-outbox/local'
import { onTestFinished } from 'vitest'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { bundleQuietly } from '../support/output.js'

export interface ExampleSetup {
  readonly cloud: LocalCloud
  readonly documents: DynamoDBDocumentClient
}

/** Runs an example's app in a local cloud that enforces IAM. The cloud stops with the test. */
export async function setUpExample(define: (app: App) => void): Promise<ExampleSetup> {
  const outdir = await mkdtemp(join(tmpdir(), 'outbox-example-'))
  onTestFinished(() => rm(outdir, { recursive: true }))
  const app = new App({ outdir, context: { 'aws:cdk:enable-path-metadata': true } })
  bundleQuietly(() => define(app))
  app.synth()
  const cloud = await startEnforcedCloud({ assembly: outdir })
  onTestFinished(() => cloud.stop())
  const documents = DynamoDBDocumentClient.from(new DynamoDBClient(cloud.clientConfig))
  onTestFinished(() => documents.destroy())
  return { cloud, documents }
}

/** The function and the payload of an `aws lambda invoke` command that a stack prints. */
export function invocationIn(output = ''): [string, unknown] {
  const [, name, payload] = /^aws lambda invoke --function-name (\S+) .*--payload '(.+)' /.exec(output) ?? []
  if (name === undefined || payload === undefined)
    throw new Error(`Expected a command that invokes a function, got '${output}'`)
  return [name, JSON.parse(payload)]
}
