// Runs a script from quick-cold-starts.ts in a function's thread. The first thread saves what V8 has compiled by the end
// of its first invocation, and later threads start from that. They share only code, so each still has a cold start.
import { createRequire } from 'node:module'

// An import would read every export, and some of those load more modules.
const require = createRequire(import.meta.url)
const { existsSync, readFileSync, renameSync, writeFileSync } = require('node:fs')
const { dirname } = require('node:path')
const { pathToFileURL } = require('node:url')
const { Script } = require('node:vm')
const { threadId, workerData } = require('node:worker_threads')

const { bundle, script, exportName } = workerData
const cache = `${script}.compiled`
const cachedData = existsSync(cache) ? readFileSync(cache) : undefined
const url = pathToFileURL(bundle).href
const compiled = new Script(readFileSync(script, 'utf8'), { filename: url, cachedData })
const loaded = { exports: {} }
compiled.runInThisContext()(loaded, createRequire(bundle), {
  url,
  filename: bundle,
  dirname: dirname(bundle),
})

function save() {
  if (existsSync(cache)) return
  const draft = `${cache}.${process.pid}-${threadId}`
  writeFileSync(draft, compiled.createCachedData())
  renameSync(draft, cache)
}

function invokeAndSave(handler, self, args) {
  const result = Reflect.apply(handler, self, args)
  Promise.resolve(result).then(save, save)
  return result
}

const own = await loaded.exports.default(exportName)
export const handler = cachedData === undefined ? new Proxy(own, { apply: invokeAndSave }) : own
