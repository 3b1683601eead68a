import { existsSync } from 'node:fs'
import { rm, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { strToU8, zipSync } from 'fflate'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import type { LocalCloud } from '../../../../cloud/index.js'
import { administratorRoles } from '../../../support/administrator-roles.js'
import { startEnforcedCloud } from '../../../support/enforced-cloud.js'
import { type WrittenAssembly, writeAssembly } from '../../../support/write-assembly.js'
import { functionResource } from '../lambda-resources.js'

const FOREIGN_LAYER = 'arn:aws:lambda:us-east-1:111122223333:layer:Insights:7'

const layer = (asset: string) => ({
  Type: 'AWS::Lambda::LayerVersion',
  Properties: { Content: { S3Bucket: 'cdk-assets', S3Key: `${asset}.zip` } },
})
const layers = (...ids: string[]) => ({ Layers: ids.map((id) => ({ Ref: id })) })
const inline = (code: string, properties = {}) =>
  functionResource('', { Code: { ZipFile: code }, ...properties })
const exporting = (value: string) => `exports.value = '${value}'`

const MODULES = ['shared', 'own', 'replaced', 'versioned', 'dependent', '/opt/nodejs/utils.js']
const EXPECTED = ['layer', 'function', 'later layer', 'node26', 'later layer', 'utils']

async function writeApp(utils: string, more = {}): Promise<WrittenAssembly> {
  const resources = {
    Base: layer(`base-${utils}`),
    Later: layer('later'),
    Zipped: layer('zipped'),
    Requires: functionResource('requires', layers('Base', 'Later')),
    Imports: functionResource('imports', layers('Base', 'Later')),
    FromZip: functionResource('zipped', layers('Zipped')),
    Foreign: inline('exports.handler = async ({ name }) => require(name)', { Layers: [FOREIGN_LAYER] }),
    Inline: inline(`
      const { STSClient } = require('@aws-sdk/client-sts')
      exports.handler = async () => {
        const { GetCallerIdentityCommand } = await import('@aws-sdk/client-sts')
        return (await new STSClient().send(new GetCallerIdentityCommand())).Account
      }`),
    Folder: inline('exports.handler = async () => __dirname'),
    Python: inline('def handler(event, context): pass', { Runtime: 'python3.13' }),
    Image: functionResource('', { Runtime: undefined, Handler: undefined, Code: { ImageUri: 'resize:1' } }),
    FromBucket: functionResource('elsewhere'),
    ...more,
  }
  const own = { 'node_modules/own/index.js': exporting('function') }
  const assembly = await writeAssembly({
    stacks: { Shop: { template: { Resources: { ...administratorRoles(resources), ...resources } } } },
    assets: {
      [`base-${utils}`]: {
        'nodejs/utils.js': exporting(utils),
        'nodejs/node_modules/shared/index.js': exporting('layer'),
        'nodejs/node_modules/own/index.js': exporting('layer'),
        'nodejs/node_modules/replaced/index.js': exporting('layer'),
        'nodejs/node_modules/dependent/index.js': "exports.value = require('replaced').value",
      },
      later: {
        'nodejs/node_modules/replaced/index.js': exporting('later layer'),
        'nodejs/node26/node_modules/versioned/index.js': exporting('node26'),
      },
      zipped: {},
      requires: {
        ...own,
        'index.js': 'exports.handler = async (names) => names.map((name) => require(name).value)',
      },
      imports: {
        ...own,
        'index.mjs': `
          import 'shared'
          export const handler = (names) => Promise.all(names.map(async (name) => (await import(name)).value))`,
      },
    },
    // The project around the assembly must not get in the way.
    files: { 'package.json': { type: 'module' }, 'node_modules/shared/index.js': exporting('project') },
  })
  const zip = zipSync({
    'index.js': strToU8("exports.handler = async () => require('/opt/nodejs/utils').value"),
    'nodejs/utils.js': strToU8(exporting('zipped')),
  })
  await writeFile(join(assembly.directory, 'asset.zipped'), zip)
  await symlink('nowhere', join(assembly.directory, 'asset.later', 'broken-link'))
  return assembly
}

let assembly: WrittenAssembly
let cloud: LocalCloud

beforeAll(async () => {
  assembly = await writeApp('utils')
  cloud = await startEnforcedCloud({ assembly: assembly.directory })
})

afterAll(async () => {
  await cloud.stop()
  await assembly.remove()
})

async function invoke(name: string, payload: unknown = {}): Promise<unknown> {
  const invoked = await cloud.invoke(name, payload)
  return invoked.kind === 'success' ? invoked.payload : invoked.errorMessage
}

it.each(['Requires', 'Imports'])("the function `%s` finds modules in Lambda's search order", async (name) => {
  expect(await invoke(name, MODULES)).toEqual(EXPECTED)
  expect(cloud.logLines(name).join('\n')).not.toContain('DeprecationWarning')
})

it('a function and a layer can be zip files', async () => {
  expect(await invoke('FromZip')).toBe('zipped')
})

it('inline code can load the AWS SDK', async () => {
  expect(await invoke('Inline')).toBe(cloud.accountId)
})

it("a layer given by ARN is skipped with a warning, and other functions' layers stay hidden", async () => {
  expect(cloud.warnings()).toContain(
    `Skipped layer ${FOREIGN_LAYER} of function Foreign: its code is not in the app.`,
  )
  for (const name of ['shared', '/opt/nodejs/utils.js'])
    expect(await invoke('Foreign', { name })).toContain(`Cannot find module '${name}'`)
})

it.each(['its runtime is python3.13', 'it is a container image', 'is in a bucket, not in the app'])(
  'a function is skipped with the warning `%s`',
  (reason) => {
    expect(cloud.warnings().join('\n')).toContain(reason)
  },
)

it('a deployment updates a changed layer, and keeps an unchanged layer whose old assembly is gone', async () => {
  const next = await writeApp('changed', { Added: functionResource('requires', layers('Later')) })
  onTestFinished(next.remove)
  await rm(join(assembly.directory, 'asset.later'), { recursive: true })
  await cloud.deploy(next.directory)
  expect(cloud.physicalId('Base')).toMatch(/:layer:Base:2$/)
  expect(await invoke('Imports', ['/opt/nodejs/utils.js'])).toEqual(['changed'])
  expect(await invoke('Added', ['replaced'])).toEqual(['later layer'])
})

it('temporary code folders are removed when the cloud stops', async () => {
  const folder = String(await invoke('Folder'))
  expect(existsSync(folder)).toBe(true)
  await cloud.stop()
  expect(existsSync(folder)).toBe(false)
})
