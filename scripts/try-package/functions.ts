import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import type { TransactWriteItemsInput } from '@aws-sdk/client-dynamodb'
import { build } from 'esbuild'
import { nodeFlags } from '../../local/cloud/services/lambda/function/node-flags.js'
import { LOOPBACK_ONLY } from '../offline/environment.js'
import { OLDEST_SDK } from './old-lock.js'
import { copyIntoApp, newProject, npmInstall, runCommand, type Trial, testedVersion } from './trial.js'

/** Modules that must not end up in a service's bundle. */
const UNWANTED =
  /node_modules\/(aws-cdk-lib|constructs|fauxqs|commander|serverless-outbox\/dist\/(lib\/cdk|lib\/cli|local))\//

/** Bundles a service that writes events, and checks what went into the bundle. */
export async function bundleService(trial: Trial): Promise<string> {
  const { metafile } = await build({
    entryPoints: [await copyIntoApp(trial, 'service.ts')],
    absWorkingDir: trial.folder,
    bundle: true,
    minify: true,
    platform: 'node',
    target: 'node26',
    format: 'esm',
    mainFields: ['module', 'main'],
    outfile: 'service.mjs',
    metafile: true,
    logLevel: 'silent',
  })
  const unwanted = Object.keys(metafile.inputs).filter((input) => UNWANTED.test(input))
  if (unwanted.length > 0)
    throw new Error(`The bundle holds what it should not: ${unwanted.slice(0, 5).join(', ')}`)
  const bytes = metafile.outputs['service.mjs']?.bytes ?? 0
  return `a service that writes is ${Math.round(bytes / 1024)} KiB with the SDK, without the CDK`
}

/** Stands in for the SDK in Lambda's runtime, which is older than the one on npm. */
const LAMBDA_SDK = OLDEST_SDK.version
/** The release before the oldest that the package allows. */
const REFUSED_SDK = '3.927.0'
const OLD_SDKS = [REFUSED_SDK, LAMBDA_SDK]

/** Outside the app, so that nothing in it can fall back on the app's newer SDK. */
const sdkFolder = ({ folder }: Trial, version: string): string => join(folder, `../sdk-${version}`)

export async function installOldSdks(trial: Trial): Promise<string> {
  for (const version of OLD_SDKS) {
    const packages = ['client-dynamodb', 'lib-dynamodb'].map((name) => `@aws-sdk/${name}@${version}`)
    await npmInstall(await newProject(sdkFolder(trial, version)), packages)
  }
  return OLD_SDKS.join(', ')
}

export async function useOldClients(trial: Trial): Promise<string> {
  await copyIntoApp(trial, 'events.mjs')
  const program = await copyIntoApp(trial, 'old-client.mjs')
  for (const kind of ['plain', 'document']) {
    const write = (version: string): Promise<void> =>
      expectTransaction(
        `A ${kind} client of ${version}`,
        [program, sdkFolder(trial, version), kind],
        trial.folder,
      )
    await write(LAMBDA_SDK)
    await assert.rejects(write(REFUSED_SDK), /Expected `client` to be from release 3\.928 or later/)
  }
  return `Outbox writes through the plain and the document clients of ${LAMBDA_SDK}, and refuses those of ${REFUSED_SDK}`
}

const INVOKE = `import assert from 'node:assert'
const { handler } = await import(process.argv[1])
assert.deepEqual(await handler(JSON.parse(process.argv[2])), { batchItemFailures: [] })`

/** Runs what NodejsFunction bundles, in a folder that has an older SDK and nothing else, as on Lambda. */
export async function runFunctions(trial: Trial): Promise<string> {
  const runtime = sdkFolder(trial, LAMBDA_SDK)
  await npmInstall(trial.folder, [testedVersion('esbuild')])
  for (const file of ['events.mjs', 'function.mjs', 'functions-app.mjs']) await copyIntoApp(trial, file)
  const printed = await runCommand('node', ['functions-app.mjs', join(runtime, 'out')], { cwd: trial.folder })
  const { bundles, event }: { bundles: [way: string, file: string][]; event: unknown } = JSON.parse(printed)
  // Runs as a module, because a script would define a global `require` that an ESM function does not have.
  const node = [...nodeFlags(), '--input-type=module', '-e', INVOKE]
  const invoke = (way: string, file: string, cwd: string): Promise<void> =>
    expectTransaction(way, [...node, file, JSON.stringify(event)], cwd)
  for (const [way, file] of bundles) await invoke(way, file, runtime)
  await invoke(UNBUNDLED, await compileUnbundled(trial), trial.folder)
  return `consume and write with Lambda's flags: ${[...bundles.map(([way]) => way), UNBUNDLED].join(', ')}`
}

const UNBUNDLED = 'CommonJS that requires the package'

/** Lambda cannot require an ES module, so this function gets the CommonJS build. @returns its path */
async function compileUnbundled({ folder }: Trial): Promise<string> {
  const outfile = join(folder, 'unbundled.cjs')
  const entryPoints = [join(folder, 'function.mjs')]
  await build({
    entryPoints,
    outfile,
    bundle: true,
    packages: 'external',
    platform: 'node',
    logLevel: 'silent',
  })
  return outfile
}

/** Runs Node against a server on loopback, which must receive one transaction with the order and its event. */
async function expectTransaction(who: string, args: readonly string[], cwd: string): Promise<void> {
  const requests: TransactWriteItemsInput[] = []
  const server = createServer(async (request, response) => {
    requests.push((await json(request)) as TransactWriteItemsInput)
    response.setHeader('content-type', 'application/x-amz-json-1.0').end('{}')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const env = {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    AWS_REGION: 'eu-west-1',
    AWS_ACCESS_KEY_ID: 'trial',
    AWS_SECRET_ACCESS_KEY: 'trial',
    NODE_OPTIONS: LOOPBACK_ONLY,
  }
  try {
    await runCommand('node', args, { cwd, env })
    assert.equal(requests.length, 1)
    const [order, row] = requests[0]?.TransactItems ?? []
    const { obRevision: _, ...item } = order?.Put?.Item ?? {}
    assert.deepEqual(item, { pk: { S: 'ORDER#o-1' }, sk: { S: 'ORDER' }, total: { N: '7' } })
    assert.match(row?.Put?.Item?.['obShard']?.S ?? '', /^P#eu-west-1#/)
  } catch (cause) {
    throw new Error(`${who} did not write its transaction. ${cause}`, { cause })
  } finally {
    server.close()
  }
}
