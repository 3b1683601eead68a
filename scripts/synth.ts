import { spawnSync } from 'node:child_process'
import { createRequire } from 'node:module'
import { goOffline } from './offline/environment.js'

// Runs `cdk synth` without your AWS settings. With `--only-errors`, its output is only shown if it fails.

goOffline()
const cdk = createRequire(import.meta.url).resolve('aws-cdk/bin/cdk')
const flags = process.argv.slice(2).filter((flag) => flag !== '--only-errors')
const isQuiet = process.argv.includes('--only-errors')
const { status, stdout, stderr } = spawnSync(process.execPath, [cdk, 'synth', '--quiet', ...flags], {
  stdio: isQuiet ? 'pipe' : 'inherit',
  encoding: 'utf8',
})
if (isQuiet && status !== 0) process.stderr.write(stdout + stderr)
process.exitCode = status ?? 1
