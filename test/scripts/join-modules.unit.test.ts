import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { build } from 'esbuild'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { joinModules } from '../../scripts/join-modules.js'

// The folder is inside the repository, so that esbuild finds the dependencies and `sideEffects: false`.
mkdirSync('build', { recursive: true })
const folder = mkdtempSync('build/joined-')
beforeAll(() => joinModules(process.cwd(), folder))
afterAll(() => rmSync(folder, { recursive: true }))

async function bundleBytes(contents: string) {
  const { outputFiles, warnings } = await build({
    stdin: { contents, resolveDir: process.cwd() },
    bundle: true,
    minify: true,
    platform: 'node',
    mainFields: ['module', 'main'],
    write: false,
  })
  expect(warnings).toEqual([])
  return outputFiles[0]?.contents.length ?? Number.NaN
}

it.each(['defineEvent', 'hmacContextSigner, isOutboxError, defineConsumer', 'Outbox', 'createConsumer'])(
  'a bundle of %s is about as small as one from the sources',
  async (names) => {
    const joined = await bundleBytes(`export { ${names} } from './${folder}/index.js'`)
    expect(joined).toBeLessThan((await bundleBytes(`export { ${names} } from './lib/index.ts'`)) + 5_000)
  },
)

it('a bundle leaves out the DynamoDB commands that the package never sends', async () => {
  const { outputFiles } = await build({
    entryPoints: [`${folder}/index.js`],
    bundle: true,
    platform: 'node',
    mainFields: ['module', 'main'],
    write: false,
  })
  const has = (operation: string) => outputFiles[0]?.text.includes(`"${operation}"`)
  expect([has('TransactWriteItems'), has('CreateGlobalTable')]).toEqual([true, false])
})

it.each([
  ['with the SDK', []],
  ["for Lambda's SDK", ['@aws-sdk/*']],
])('a consumer without an inbox, bundled %s, has neither DynamoDB nor idempotency', async (_, external) => {
  const names =
    'createConsumerWithoutInbox, defineEvent, deliveryOf, defineConsumer, PermanentError, RetryLaterError'
  const { metafile } = await build({
    stdin: { contents: `export { ${names} } from './${folder}/index.js'`, resolveDir: process.cwd() },
    bundle: true,
    platform: 'node',
    external,
    metafile: true,
    write: false,
  })
  const used = Object.values(metafile.outputs).flatMap(({ inputs, imports }) => [
    ...Object.keys(inputs).filter((path) => inputs[path]?.bytesInOutput),
    ...imports.map(({ path }) => path),
  ])
  expect(used.join()).toContain('powertools/logger')
  expect(used.filter((path) => /dynamodb|idempotency/.test(path))).toEqual([])
})

it('the entry points share their classes, which keep their names', () => {
  const program = `
    import { Outbox, OutboxError } from './${folder}/index.js'
    import { recordOutbox } from './${folder}/testing/index.js'
    import * as errors from './${folder}/errors.js'
    console.log(JSON.stringify([Outbox.name, recordOutbox().outbox instanceof Outbox, errors.OutboxError === OutboxError]))`
  const output = execFileSync(process.execPath, ['--input-type=module', '-e', program], { encoding: 'utf8' })
  expect(JSON.parse(output)).toEqual(['Outbox', true, true])
})
