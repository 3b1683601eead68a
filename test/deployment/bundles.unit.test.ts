import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { builtinModules } from 'node:module'
import { fileURLToPath } from 'node:url'
import { beforeAll, describe, expect, it } from 'vitest'
import { type HandlerBundle, handlerBundle, handlerEntryPoints } from '../../scripts/handler-bundle.js'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const CDK = ['node_modules/aws-cdk-lib/', 'node_modules/constructs/', 'lib/cdk/']
const LOCAL = ['local/cloud/', 'node_modules/fauxqs/', 'node_modules/@dynoxide/']
const KIB = 1024

const inputs = ({ metafile }: HandlerBundle): string[] => Object.keys(metafile.inputs)

/** The inputs whose path contains one of these packages or folders. */
const matching = (bundle: HandlerBundle, ...places: readonly string[]): string[] =>
  inputs(bundle).filter((input) => places.some((place) => input.includes(place)))

/** Like `matching`, but only the inputs that add code. esbuild reads more files than it takes code from. */
const included = ({ metafile }: HandlerBundle, ...places: readonly string[]): string[] =>
  Object.values(metafile.outputs)
    .flatMap(({ inputs }) => Object.entries(inputs))
    .filter(
      ([input, { bytesInOutput }]) => bytesInOutput > 0 && places.some((place) => input.includes(place)),
    )
    .map(([input]) => input)

function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}

describe.each([...handlerEntryPoints(ROOT)])('the bundle of the %s function', (name, file) => {
  let bundle: HandlerBundle
  beforeAll(async () => {
    bundle = await handlerBundle(ROOT, file)
  })

  it('contains the handler and the AWS SDK', () => {
    expect(inputs(bundle)).toContain(file)
    expect(matching(bundle, 'node_modules/@aws-sdk/')).not.toEqual([])
  })

  it('contains no code from the CDK, the constructs or the local cloud', () => {
    expect(matching(bundle, ...CDK, ...LOCAL)).toEqual([])
  })

  it('contains no command-line parser', () => {
    expect(matching(bundle, 'node_modules/commander/')).toEqual([])
  })

  it("imports only Node's built-in modules", () => {
    const external = Object.values(bundle.metafile.outputs)
      .flatMap(({ imports }) => imports.filter((imported) => imported.external))
      .map(({ path }) => path.replace(/^node:/, ''))
    expect(external.filter((path) => !builtinModules.includes(path))).toEqual([])
  })

  it("does not `import` node:http, which would load `fetch`'s code", () => {
    const imports = Object.values(bundle.metafile.outputs).flatMap((output) => output.imports)
    const kinds = imports.filter(({ path }) => /^(node:)?http$/.test(path)).map(({ kind }) => kind)
    expect(new Set(kinds)).toEqual(new Set(['require-call']))
  })

  // Lambda reads the whole bundle at each cold start. A jump in size usually means an unwanted dependency.
  it('stays below its size limit', () => {
    // The sweeper includes the S3 client, which it needs for the archive.
    // The probe calls every service, but only an acceptance run deploys it. The verifier does too, once a night.
    const limit = { sweeper: 850, probe: 1_050, verifier: 1_050 }[name] ?? 600
    expect(bundle.code.length).toBeLessThan(limit * KIB)
  })

  it('has the same bytes in every build, so that the asset keeps its hash', async () => {
    const again = await handlerBundle(ROOT, file)
    expect(sha256(again.code)).toBe(sha256(bundle.code))
  })
})

// The rest of `cli` runs only on an operator's machine. Add a file to the list only if it should run in users' accounts.
it('the deployed verifier has exactly the files of the command that verifier-files.txt lists', async () => {
  const bundle = await handlerBundle(ROOT, 'cli/verifier/handler.ts')
  const listed = readFileSync(new URL('verifier-files.txt', import.meta.url), 'utf8')
  expect(included(bundle, 'cli/').sort()).toEqual(listed.trim().split('\n'))
})

describe("the bundle of a service's function", () => {
  it('leaves the CDK, the local cloud, the relay, the consumer and their libraries out of a writer', async () => {
    const bundle = await handlerBundle(ROOT, 'test/deployment/writer-only.ts')
    expect(included(bundle, 'lib/outbox/outbox.ts')).toHaveLength(1)
    expect(
      included(
        bundle,
        ...CDK,
        ...LOCAL,
        'lib/relay/',
        'lib/delivery/',
        'lib/consumer/',
        'lib/destination/event-bridge',
        'node_modules/@middy/',
        'node_modules/@aws-lambda-powertools/',
        'node_modules/@aws-sdk/client-eventbridge/',
        'node_modules/@aws-sdk/client-sqs/',
        'node_modules/zod/',
      ),
    ).toEqual([])
  })

  it('leaves the CDK, the local cloud and the relay out of a consumer', async () => {
    const bundle = await handlerBundle(ROOT, 'examples/orders/shipping.ts')
    expect(included(bundle, 'lib/consumer/consumer.ts')).toHaveLength(1)
    expect(included(bundle, ...CDK, ...LOCAL, 'lib/relay/', 'lib/delivery/', 'node_modules/@middy/')).toEqual(
      [],
    )
  })
})
