import { readFileSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { App, Stack } from 'aws-cdk-lib'
import { Code } from 'aws-cdk-lib/aws-lambda'
import { Bucket } from 'aws-cdk-lib/aws-s3'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { handlerBundle } from '../../scripts/handler-bundle.js'
import { handlerFunction } from '../support/cdk/consumer-stack.js'
import { codeBlocks } from '../support/docs/pages.js'

/** Inside the repository, so that the page's imports resolve. */
const FOLDER = resolve('build/s3-sample')
const ASSET = join(FOLDER, 'asset')
beforeAll(() => mkdir(ASSET, { recursive: true }))
afterAll(() => rm(FOLDER, { recursive: true }))

const RECIPE = 'examples/recipes/s3-events'
const IMPORT = /^import .*\n/gm

/** The imports of a recipe's file from packages. Its README quotes the code without them. */
const importsOf = (file: string): string =>
  (readFileSync(`${RECIPE}/${file}`, 'utf8').match(IMPORT) ?? [])
    .filter((line) => !line.includes("'./"))
    .join('')
const findBlock = (text: string): string =>
  String(codeBlocks(`${RECIPE}/README.md`).find(({ code }) => code.includes(text))?.code)
const DEFINITION = importsOf('thumbnails.ts') + findBlock('const thumbnails')
const UNIT_TEST =
  DEFINITION + importsOf('checks.ts') + findBlock('const upload') + findBlock('recordConsumer(')

let files = 0

/** Runs the page's code with the variables that the page leaves to the reader. */
async function run(code: string, scope: object): Promise<void> {
  const file = join(FOLDER, `${files++}.ts`)
  const body = code.replace(IMPORT, '').replace(/^export /gm, '')
  await writeFile(
    file,
    `${code.match(IMPORT)?.join('')}export async function run({ ${Object.keys(scope)} }) {\n${body}}`,
  )
  await (await import(file)).run(scope)
}

const handlers = { 'Object Created': vi.fn() }

it.each([
  ["'object.key'", "'detail.object.key'", 'INVALID_EVENT'],
  ['version: 1', 'version: 2', 'UNSUPPORTED_VERSION'],
  ["'Object Created'", "'ObjectCreated'", 'UNKNOWN_EVENT'],
])("the page's test of the S3 sample fails if %s is mistyped as %s", async (right, wrong, code) => {
  const scope = { handlers: code === 'UNKNOWN_EVENT' ? { ObjectCreated: vi.fn() } : handlers }
  await expect(run(UNIT_TEST.replace(right, wrong), scope)).rejects.toMatchObject({ code })
})

it("the S3 sample passes the page's tests, handles an upload once, and ignores thumbnails and other buckets", async () => {
  const entry = join(FOLDER, 'handler.ts')
  await writeFile(
    entry,
    `import { createConsumer } from 'serverless-outbox'
    ${DEFINITION}
    export const handler = createConsumer(thumbnails, {
      'Object Created': ({ data }) => console.log('Resized', data.object.key),
    })`,
  )
  await writeFile(join(ASSET, 'index.mjs'), (await handlerBundle(resolve(), entry)).code)
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Media')
  const resources = {
    bucket: new Bucket(stack, 'Photos'),
    topic: new Topic(stack, 'Alarms'),
    handler: handlerFunction(stack, 'Resize', { code: Code.fromAsset(ASSET) }),
  }
  await run(DEFINITION + importsOf('stack.ts') + findBlock('new OutboxConsumer'), { ...resources, stack })
  const cloud = await startEnforcedCloud({ assembly: app.synth().directory })
  onTestFinished(() => cloud.stop())

  const tests = UNIT_TEST + findBlock('sendMessage')
  await run(tests, { handlers, cloud })
  await run(tests, { handlers, cloud })
  expect(cloud.logLines('Media/Resize').filter((line) => line.includes('Resized uploads'))).toHaveLength(1)

  const ofOtherBucket = tests.replace("cloud.physicalId('Media/Photos')", "'other'")
  await expect(run(ofOtherBucket, { handlers, cloud })).rejects.toMatchObject({ code: 'ERR_ASSERTION' })
  const ofThumbnail = tests.replace('uploads/', 'thumbnails/')
  await expect(run(ofThumbnail, { handlers, cloud })).rejects.toMatchObject({ code: 'ERR_ASSERTION' })
})
