import { readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { runInThisContext } from 'node:vm'
import { expect, it } from 'vitest'
import { bundleAsScript, commonJsAsScript } from './bundle-as-script.js'

it('a script behaves like its module', async () => {
  const script = bundleAsScript(
    'var a=p.join("a","b"),u=await import("node:util");import{posix as p}from"node:path";' +
      'function h(){return[a,u.format("%d",1),import.meta.url,this]}export{h as handler};',
  )
  const module = { exports: { default: async () => (): unknown => 'not loaded' } }
  runInThisContext(script ?? '')(module, createRequire(import.meta.url), { url: 'file:///index.mjs' })
  const handler = await module.exports.default()
  expect(handler()).toEqual(['a/b', '1', 'file:///index.mjs', undefined])
})

it.each(['import{h}from"./other.mjs";export{h as handler};', 'export const handler = () => 1'])(
  'Node itself has to load %s',
  (source) => expect(bundleAsScript(source)).toBeUndefined(),
)

it.each(readdirSync('build/handlers'))('the bundle of the %s becomes a script', (name) => {
  expect(bundleAsScript(readFileSync(`build/handlers/${name}/index.mjs`, 'utf8'))).toBeTypeOf('string')
})

it('a script behaves like its CommonJS module', async () => {
  const script = commonJsAsScript(
    'const { posix } = require("node:path")\n' +
      'module.exports = { write: async () => [posix.join(__dirname, "b"), (await import("node:util")).format("%d", 1)] }',
  )
  const module = { exports: { default: (_name: string) => (): unknown => 'not loaded' } }
  runInThisContext(script ?? '')(module, createRequire(import.meta.url), { dirname: '/a' })
  expect(await module.exports.default('write')()).toEqual(['/a/b', '1'])
})

it('an ES module is not taken for CommonJS', () => {
  expect(commonJsAsScript('export const handler = () => 1')).toBeUndefined()
})
