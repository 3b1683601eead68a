import { execFileSync } from 'node:child_process'
import { recordRows } from './record-rows.js'
import { recordTemplate } from './record-template.js'
import type { Recorder } from './recorder.js'

/** The files that are recorded for each release. */
export const RECORDERS: readonly Recorder[] = [
  { file: 'rows.json', record: recordRows },
  { file: 'template.json', record: recordTemplate },
  // Later releases run this commit's examples and tests.
  {
    file: 'commit.txt',
    record: async () => execFileSync('git', ['rev-parse', 'HEAD'], { encoding: 'utf8' }),
  },
]
