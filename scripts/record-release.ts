import { execFileSync } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import * as constructs from 'serverless-outbox/cdk'
import { COMPANY_FILE, recordCompanyApp } from '../test/deployment/company/recording.js'
import type { Recorder } from './record-release/record-missing.js'
import { recordMissing } from './record-release/record-missing.js'
import { recordRows } from './record-release/record-rows.js'
import { recordTemplate } from './record-release/record-template.js'

// Records what a release writes into users' tables, queues, buckets and stacks, in test/upgrade/releases/<version>.
// Later versions are tested against these files. Run this once for each version, before you release it.

/** The files that are recorded for each release. */
const RECORDERS: readonly Recorder[] = [
  { file: 'rows.json', record: recordRows },
  { file: 'template.json', record: recordTemplate },
  {
    file: COMPANY_FILE,
    record: async () => recordCompanyApp(constructs, { customBus: true, ownQueue: true }),
  },
  // Later releases run this commit's examples and tests.
  {
    file: 'commit.txt',
    record: async () => execFileSync('git', ['rev-parse', 'HEAD'], { encoding: 'utf8' }),
  },
]

const manifest: unknown = JSON.parse(await readFile(new URL('../package.json', import.meta.url), 'utf8'))
if (typeof manifest !== 'object' || manifest === null || !('version' in manifest))
  throw new Error('Expected package.json to have a `version`')
const folder = fileURLToPath(new URL(`../test/upgrade/releases/${manifest.version}`, import.meta.url))
try {
  for (const file of await recordMissing(folder, RECORDERS)) console.log(`${folder}/${file}`)
} catch (error) {
  console.error(error instanceof Error ? error.message : error)
  process.exitCode = 1
}
