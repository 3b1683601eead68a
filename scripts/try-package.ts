import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { goOffline } from './offline/environment.js'
import { chooseSteps, STEP_NAMES } from './try-package/steps.js'
import { copyTarball } from './try-package/tarball.js'
import { runSteps, type Step, type Trial } from './try-package/trial.js'

const usage = `usage: npm run try-package -- [STEP...] [--skip STEP,...] [--json] [--keep] [--out FOLDER]
  STEP          runs only these steps and those they need: ${STEP_NAMES.join(', ')}
  --skip STEPS  leaves these steps out, unless another step needs them
  --json        prints one JSON document with the result of each step
  --keep        keeps the apps that were made
  --out FOLDER  copies the tarball there, if it passed`

let options: { readonly json: boolean; readonly keep: boolean }
let steps: Record<string, Step>
try {
  const flag = { type: 'boolean', default: false } as const
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { json: flag, keep: flag, out: { type: 'string' }, skip: { type: 'string' } },
  })
  options = values
  steps = chooseSteps(positionals, values.skip?.split(',') ?? [])
  if (values.out !== undefined)
    steps = { ...chooseSteps(['pack'], []), ...steps, out: copyTarball(resolve(values.out)) }
} catch (error) {
  console.error(error instanceof Error ? error.message : error)
  console.error(usage)
  process.exit(2)
}

goOffline()
const base = await mkdtemp(join(tmpdir(), 'try-package-'))
const trial: Trial = {
  folder: join(base, 'app'),
  unpacked: join(base, 'package'),
  repository: fileURLToPath(new URL('..', import.meta.url)),
  tarball: '',
}
try {
  const result = await runSteps(steps, trial, (line) => console.error(line))
  if (options.json) console.log(JSON.stringify(result))
  if (!result.passed) process.exitCode = 1
} finally {
  if (options.keep) console.error(`kept: ${base}`)
  else await rm(base, { recursive: true })
}
