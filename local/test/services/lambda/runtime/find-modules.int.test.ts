import { afterAll, beforeAll, expect, it } from 'vitest'
import { LocalCloud } from '../../../../cloud/index.js'
import { administratorRoles } from '../../../support/administrator-roles.js'
import { type WrittenAssembly, writeAssembly } from '../../../support/write-assembly.js'
import { functionResource } from '../lambda-resources.js'

const functions = {
  Requires: functionResource('requires'),
  Imports: functionResource('imports'),
  ImportsLater: functionResource('later'),
  ImportsByName: functionResource('named'),
  PackageImports: functionResource('package'),
}

let assembly: WrittenAssembly
let cloud: LocalCloud

// As in a pnpm workspace, Node does not find the STS client from the assembly's folder.
beforeAll(async () => {
  assembly = await writeAssembly({
    stacks: { Shop: { template: { Resources: { ...administratorRoles(functions), ...functions } } } },
    assets: {
      requires: { 'index.js': 'exports.handler = async ({ name }) => require(name).STSClient.name' },
      imports: {
        'index.mjs':
          'import{STSClient}from"@aws-sdk/client-sts";export const handler=async()=>STSClient.name',
      },
      later: {
        'index.js': "exports.handler = async () => (await import('@aws-sdk/client-sts')).STSClient.name",
      },
      named: {
        'index.mjs': 'export const handler = async ({ name }) => (await import(name)).STSClient.name',
      },
      package: {
        'index.mjs':
          "import { STSClient } from 'clients/sts.mjs'\nexport const handler = async () => STSClient.name",
        'node_modules/clients/sts.mjs': "export { STSClient } from '@aws-sdk/client-sts'",
      },
    },
    files: { 'node_modules/@aws-sdk/client-sqs/index.js': "exports.STSClient = { name: 'nearest' }" },
  })
  cloud = await LocalCloud.start({ assembly: assembly.directory })
})

afterAll(async () => {
  await cloud.stop()
  await assembly.remove()
})

async function load(path: string, name: string): Promise<unknown> {
  const invoked = await cloud.invoke(path, { name })
  return invoked.kind === 'success' ? invoked.payload : invoked.errorMessage
}

it.each(['Requires', 'Imports', 'ImportsLater', 'ImportsByName', 'PackageImports'])(
  "the function `%s` has no layers, and gets Lambda's own SDK",
  async (path) => {
    expect(await load(path, '@aws-sdk/client-sts')).toBe('STSClient')
  },
)

it.each(['Requires', 'ImportsByName'])(
  "the function `%s` gets nothing but a missing SDK package from Lambda's runtime",
  async (path) => {
    expect(await load(path, '@aws-sdk/client-sqs')).toBe('nearest')
    // The local cloud itself can load fflate.
    for (const name of ['fflate', '@aws-sdk/client-unknown'])
      expect(await load(path, name)).toMatch(new RegExp(`Cannot find \\w+ '${name}'[^]*asset\\.\\w+.index`))
  },
)
