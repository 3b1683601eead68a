import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, sep } from 'node:path'
import { compileFunction } from 'node:vm'

const requireHere = createRequire(import.meta.url)
const FOLDER = `${dirname(requireHere.resolve('aws-cdk-lib'))}${sep}`
const modules = new Map<string, { exports: unknown }>()

/** Loads aws-cdk-lib once more, with its own classes, as in an app that has two copies installed. */
export const secondCdk = load(requireHere.resolve('aws-cdk-lib')) as typeof import('aws-cdk-lib')

function load(file: string): unknown {
  const known = modules.get(file)
  if (known !== undefined) return known.exports
  const module = { exports: {} }
  modules.set(file, module)
  const native = createRequire(file)
  const require = Object.assign((id: string) => {
    const path = native.resolve(id)
    const isCdkCode =
      path.startsWith(FOLDER) && path.endsWith('.js') && !path.includes('node_modules', FOLDER.length)
    return isCdkCode ? load(path) : native(id)
  }, native)
  const run = compileFunction(readFileSync(file, 'utf8'), [
    'exports',
    'require',
    'module',
    '__filename',
    '__dirname',
  ])
  run(module.exports, require, module, file, dirname(file))
  return module.exports
}
