// A run starts thousands of threads for the same few bundles, and much of each cold start is compiling. V8 can save the
// functions that it has compiled for a script, but not for an ES module. So a large bundle runs as a script here.
// The end-to-end test and every spawned command still load their bundles unchanged.
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import threads, { type WorkerOptions } from 'node:worker_threads'
import type { RuntimeSettings } from '../../../local/cloud/lambda/runtime/runtime-message.js'
import { bundleAsScript } from './bundle-as-script.js'

/** Smaller files gain nothing. They include all those that test how the runtime loads a handler. */
const MIN_BYTES = 200_000

const FOLDER = fileURLToPath(new URL('.', import.meta.url))

/** Returns the path of the bundle as a script, which all processes of the run share. */
function scriptOf(bundle: string): string | undefined {
  const source = readFileSync(bundle)
  const path = join(tmpdir(), `bundle-${createHash('sha1').update(source).digest('hex')}.js`)
  if (existsSync(path)) return path
  const code = bundleAsScript(source.toString())
  if (code === undefined) return undefined
  writeFileSync(`${path}.${process.pid}`, code)
  renameSync(`${path}.${process.pid}`, path)
  return path
}

function withScript(options: WorkerOptions | undefined): WorkerOptions | undefined {
  const { taskRoot, handler, modules }: Partial<RuntimeSettings> = options?.workerData ?? {}
  if (taskRoot === undefined || handler !== 'index.handler' || modules !== undefined) return options
  const bundle = join(taskRoot, 'index.mjs')
  if ((statSync(bundle, { throwIfNoEntry: false })?.size ?? 0) < MIN_BYTES) return options
  const script = scriptOf(bundle)
  if (script === undefined) return options
  const settings = { taskRoot: FOLDER, handler: 'compiled-handler.handler', bundle, script }
  return { ...options, workerData: { ...options?.workerData, ...settings } }
}

class ScriptWorker extends threads.Worker {
  constructor(entry: string | URL, options?: WorkerOptions) {
    super(entry, withScript(options))
  }
}

// A setup file runs again for each test file.
if (threads.Worker.name !== ScriptWorker.name) {
  threads.Worker = ScriptWorker
  syncBuiltinESMExports()
}
