import { symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { LocalCloud } from '../../../../cloud/index.js'
import { administratorRoles } from '../../../support/administrator-roles.js'
import { writeAssembly } from '../../../support/write-assembly.js'
import { functionResource } from '../lambda-resources.js'
import { captureProcessWarnings } from '../process-warnings.js'

const HANDLER = `exports.handler = async ({ name, isImport }) => isImport ? (await import(name)).default : require(name)`

const PROJECT_PACKAGES = ['left-out', '@shop/prices', 'imported', '@aws-sdk/client-sns', 'listed', 'linked']

it("warns once of each package that a function without layers gets from the project's folder", async () => {
  const processWarnings = captureProcessWarnings()
  const functions = {
    Plain: functionResource('plain'),
    Layered: functionResource('plain', { Layers: [{ Ref: 'Layer' }] }),
    Layer: { Type: 'AWS::Lambda::LayerVersion', Properties: { Content: { S3Key: 'layer.zip' } } },
  }
  const { directory, remove } = await writeAssembly({
    stacks: { Shop: { template: { Resources: { ...administratorRoles(functions), ...functions } } } },
    assets: {
      plain: { 'index.js': HANDLER, 'own.js': '', 'node_modules/listed/index.js': 'module.exports = 1' },
      layer: { 'readme.txt': '' },
    },
    files: Object.fromEntries(
      PROJECT_PACKAGES.map((name) => [`node_modules/${name}/index.js`, 'module.exports = 1']),
    ),
  })
  onTestFinished(remove)
  await symlink(join(directory, 'node_modules/linked'), join(directory, 'asset.plain/node_modules/linked'))
  const cloud = await LocalCloud.start({ assembly: directory })
  onTestFinished(() => cloud.stop())
  const load = async (path: string, name: string, isImport = false) =>
    expect(await cloud.invoke(path, { name, isImport })).toMatchObject({ kind: 'success' })

  for (const name of ['@aws-sdk/client-sns', 'listed', 'linked', 'fs', 'node:fs', './own.js'])
    await load('Plain', name)
  await load('Layered', 'left-out')
  expect(processWarnings()).toEqual([])

  for (const name of ['left-out', 'left-out/index.js', '@shop/prices']) await load('Plain', name)
  await load('Plain', 'imported', true)
  expect(processWarnings()[0]).toMatch(/^Function Plain loaded the package left-out .*`bundling.nodeModules`/)
  expect(processWarnings().map((warning) => /the package (\S+)/.exec(warning)?.[1])).toEqual([
    'left-out',
    '@shop/prices',
    'imported',
  ])
  expect(cloud.warnings()).toEqual([])
})
