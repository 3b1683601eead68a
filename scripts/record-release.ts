import { execFileSync } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { normaliseRows } from './record-release/normalise.js'
import { recordResources } from './record-release/record-resources.js'
import { recordRows } from './record-release/record-rows.js'
import { RECORDINGS, type Recorder, recordChanges } from './record-release/recordings.js'

// Records what a release writes into users' tables, queues, buckets and stacks, in test/upgrade/releases/<version>.
// Later versions are tested against these files. Run this once for each version, before you release it.

/** A release gets each of these files only if it differs from the release before. */
const RECORDERS: readonly Recorder[] = [
  { file: 'rows.json', record: recordRows, normalise: normaliseRows },
  { file: 'resources.json', record: recordResources },
  // Until the next release, the tests upgrade from this commit, and run its docs and examples.
  {
    file: 'commit.txt',
    record: async () => execFileSync('git', ['rev-parse', 'HEAD'], { encoding: 'utf8' }),
  },
]

const manifest: unknown = JSON.parse(await readFile(new URL('../package.json', import.meta.url), 'utf8'))
if (typeof manifest !== 'object' || manifest === null || !('version' in manifest))
  throw new Error('Expected package.json to have a `version`')
try {
  for (const path of await recordChanges(RECORDINGS, String(manifest.version), RECORDERS)) console.log(path)
} catch (error) {
  console.error(error instanceof Error ? error.message : error)
  process.exitCode = 1
}
