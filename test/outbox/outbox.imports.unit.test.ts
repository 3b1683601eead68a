import { build } from 'esbuild'
import { expect, it } from 'vitest'

// NodejsFunction leaves both scopes to the runtime, whose @smithy packages may be much older than ours.
it('a service imports nothing from the internals of the AWS SDK', async () => {
  const { metafile } = await build({
    entryPoints: ['lib/index.ts'],
    bundle: true,
    platform: 'node',
    external: ['@aws-sdk/*', '@smithy/*'],
    metafile: true,
    write: false,
  })
  const imported = Object.values(metafile.outputs).flatMap(({ imports }) => imports.map(({ path }) => path))
  expect([...new Set(imported.filter((path) => path.startsWith('@')))].sort()).toEqual([
    '@aws-sdk/client-dynamodb',
    '@aws-sdk/client-sqs',
    '@aws-sdk/lib-dynamodb',
    '@aws-sdk/util-dynamodb',
  ])
})

it('importing the package loads neither Powertools nor the SQS client', async () => {
  const { metafile } = await build({
    entryPoints: ['lib/index.ts'],
    bundle: true,
    platform: 'node',
    packages: 'external',
    metafile: true,
    write: false,
  })
  const loaded = new Set(['lib/index.ts'])
  for (const file of loaded)
    for (const { path, kind } of metafile.inputs[file]?.imports ?? [])
      if (kind === 'import-statement') loaded.add(path)
  expect([...loaded].filter((path) => !/^(lib\/|node:)/.test(path)).sort()).toEqual([
    '@aws-sdk/client-dynamodb',
    '@aws-sdk/lib-dynamodb',
    '@aws-sdk/util-dynamodb',
    'p-map',
    'uuidv7',
  ])
})
