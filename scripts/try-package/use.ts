import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda'
import { build } from 'esbuild'
import type { Overview } from '../../cli/commands/local/overview.js'
import { disposable } from '../../cli/commands/shared/aws/disposable.js'
import { nodeFlags } from '../../local/cloud/services/lambda/function/node-flags.js'
import { copyIntoApp, runCommand, type Trial } from './trial.js'

/** Runs `cdk synth` on an app with an outbox and a consumer. The package ships its handlers, so nothing is bundled. */
export async function synthesise(trial: Trial): Promise<string> {
  const { folder, repository } = trial
  await copyIntoApp(trial, 'app.mjs')
  await writeFile(join(folder, 'cdk.json'), '{ "app": "node app.mjs" }\n')
  const cdk = join(repository, 'node_modules/.bin/cdk')
  const resources = await runCommand(cdk, ['synth', '--quiet'], { cwd: folder })
  return `cdk synth works: ${/^\d+$/m.exec(resources)?.[0]} resources`
}

const ENTRIES = [
  'serverless-outbox',
  'serverless-outbox/cdk',
  'serverless-outbox/local',
  'serverless-outbox/testing',
]

/** Prints the entry points for which `require` and `import` give different exports. */
const FIND_SECOND_COPIES = `
  for (const entry of ${JSON.stringify(ENTRIES)}) {
    const required = require(entry)
    import(entry).then((imported) => {
      const names = Object.keys(imported)
      if (names.length === 0 || names.some((name) => imported[name] !== required[name])) console.log(entry)
    })
  }`

/**
 * Checks that CommonJS code can `require` the package. Only Jest, and Node with Lambda's flags, may load the
 * CommonJS build.
 */
export async function checkRequire({ folder }: Trial): Promise<string> {
  const copies = await runCommand('node', ['-e', FIND_SECOND_COPIES], { cwd: folder })
  if (copies !== '')
    throw new Error(`Expected require() and import to load the same module, got two of ${copies}`)
  const requireAll = `for (const entry of ${JSON.stringify(ENTRIES)}) require(entry)`
  await runCommand('node', [...nodeFlags(), '-e', requireAll], { cwd: folder })
  // With custom conditions, esbuild no longer prefers ES modules.
  const { metafile } = await build({
    stdin: { contents: "require('serverless-outbox')", resolveDir: folder },
    conditions: [],
    external: ['@aws-*'],
    bundle: true,
    write: false,
    metafile: true,
    platform: 'node',
  })
  if (Object.keys(metafile.inputs).some((file) => file.includes('dist/jest/')))
    throw new Error('Expected esbuild to bundle the ES modules, got the build for Jest')
  return `require() loads the ES modules, in esbuild and on Node ${process.versions.node}, and works with Lambda's flags: ${ENTRIES.join(', ')}`
}

/** Checks that the package's CLI runs, and lists its commands. */
export async function runCli({ folder, repository }: Trial): Promise<string> {
  const { version } = JSON.parse(await readFile(join(repository, 'package.json'), 'utf8')) as {
    readonly version: string
  }
  const outbox = (...args: readonly string[]): Promise<string> =>
    runCommand('npx', ['--no-install', 'outbox', ...args], { cwd: folder })
  const printed = await outbox('--version')
  if (printed !== version) throw new Error(`Expected outbox --version to print ${version}, got ${printed}`)
  const byPackageName = await runCommand(join(folder, 'node_modules/.bin/serverless-outbox'), ['--version'], {
    cwd: folder,
  })
  if (byPackageName !== version)
    throw new Error(`Expected serverless-outbox --version to print ${version}, got ${byPackageName}`)
  const help = await outbox('--help')
  for (const command of ['status', 'redrive', 'replay', 'takeover', 'doctor', 'local'])
    if (!help.includes(command)) throw new Error(`Expected outbox --help to name ${command}, got none`)
  return `outbox ${printed} lists its commands`
}

/**
 * Checks that `outbox local` runs the synthesised app using only the installed package. It must also stop when asked
 * to, even while a client is connected to its console.
 */
export async function startLocally({ folder }: Trial): Promise<string> {
  return runLocalCloud(join(folder, 'node_modules/.bin/outbox'), folder)
}

export async function runLocalCloud(program: string, cwd: string, nodeOptions = ''): Promise<string> {
  const child = spawn(process.execPath, [program, 'local', '--json'], {
    cwd,
    env: { ...process.env, NODE_OPTIONS: nodeOptions },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const ended = once(child, 'exit')
  let stderr = ''
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text
  })
  try {
    for await (const line of createInterface({ input: child.stdout })) {
      if (!line.includes('"endpoint"')) continue
      const overview: Overview = JSON.parse(line)
      await invokeSweeper(overview)
      const outboxes = await loadConsole(overview.console ?? '')
      child.kill('SIGINT')
      const [code] = await ended
      if (code !== 0) throw new Error(`Expected outbox local to end with 0, got ${code}: ${stderr}`)
      return `outbox local runs the sweeper, shows ${outboxes} outbox in its console, and stops on a signal`
    }
    throw new Error(`outbox local ended by itself: ${stderr}`)
  } finally {
    child.kill()
  }
}

async function invokeSweeper({ endpoint, region, credentials, functions }: Overview): Promise<void> {
  const [, FunctionName] = Object.entries(functions).find(([path]) => path.includes('Sweeper')) ?? []
  using lambda = disposable(new LambdaClient({ endpoint, region, credentials }))
  const { FunctionError, Payload } = await lambda.send(new InvokeCommand({ FunctionName, Payload: '{}' }))
  if (FunctionError !== undefined) throw new Error(`The sweeper failed: ${Payload?.transformToString()}`)
}

/** Loads the page and its first state update, and stays connected. @returns how many outboxes it shows */
async function loadConsole(url: string): Promise<number> {
  for (const path of ['', 'page.js', 'page.css']) {
    const { status } = await fetch(new URL(path, url))
    if (status !== 200) throw new Error(`Expected the console to have /${path}, got ${status}`)
  }
  const { body } = await fetch(new URL('state', url))
  const { value } = (await body?.getReader().read()) ?? {}
  const { outboxes } = JSON.parse(
    Buffer.from(value ?? [])
      .toString()
      .replace(/^data: /, ''),
  )
  if (outboxes.length !== 1)
    throw new Error(`Expected the console to show one outbox, got ${outboxes.length}`)
  return outboxes.length
}

/** Some people bundle the CDK app itself. The constructs must then find the handlers from outside the package. */
export async function bundleApp(trial: Trial): Promise<string> {
  const entryPoints = [await copyIntoApp(trial, 'app.mjs')]
  const external = ['aws-cdk-lib', 'constructs']
  for (const format of ['cjs', 'esm'] as const) {
    const outfile = join(trial.folder, 'bundled', format === 'cjs' ? 'app.cjs' : 'app.mjs')
    await build({
      entryPoints,
      outfile,
      format,
      external,
      bundle: true,
      platform: 'node',
      logLevel: 'silent',
    })
    await runCommand('node', [outfile], { cwd: trial.folder })
  }
  return 'an app that esbuild bundled synthesises, as CommonJS and as ESM'
}
