import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { build } from 'esbuild'
import type { Measured, Place, Task } from './dead-letters/run-task.js'
import { type BenchRun, type Figure, figure } from './shared/benchmark.js'

const TASKS: readonly Task[] = ['list', 'show', 'history', 'redrive', 'keeper']
const PLACES: readonly Place[] = ['bucket', 'queue']
const COUNTS = [1_000, 10_000]
/** More than `list` shows. */
const TINY_COUNT = 30

const ENTRY = fileURLToPath(new URL('dead-letters/run-task.ts', import.meta.url))
/** Inside the project, so that the bundle finds its dependencies. */
const BUILD = fileURLToPath(new URL('../build', import.meta.url))
/** With memory to spare, Node rarely collects garbage, so the peak would mostly measure garbage. */
const FLAGS = ['--max-old-space-size=256', '--max-semi-space-size=2']

/** Counts the AWS calls and the peak memory of the commands and the keeper, each in a process of its own. */
export async function deadLetters({ log, isTiny }: BenchRun): Promise<readonly Figure[]> {
  await mkdir(BUILD, { recursive: true })
  const folder = await mkdtemp(join(BUILD, 'dead-letters-'))
  const outfile = join(folder, 'run-task.mjs')
  const figures: Figure[] = []
  try {
    await build({
      entryPoints: [ENTRY],
      outfile,
      bundle: true,
      packages: 'external',
      format: 'esm',
      platform: 'node',
    })
    for (const place of PLACES)
      for (const task of TASKS)
        for (const count of isTiny ? [TINY_COUNT] : COUNTS) {
          const name = `${task}, ${count} letters in the ${place}`
          log(`Measuring ${name} …`)
          const { stdout } = await promisify(execFile)(process.execPath, [
            ...FLAGS,
            outfile,
            task,
            place,
            `${count}`,
          ])
          const { calls, downloads, peakMegabytes }: Measured = JSON.parse(stdout)
          figures.push(
            figure(`${name}: AWS calls`, calls),
            ...(place === 'bucket' ? [figure(`${name}: downloads`, downloads)] : []),
            figure(`${name}: peak memory`, peakMegabytes, 'MB'),
          )
        }
    return figures
  } finally {
    await rm(folder, { recursive: true })
  }
}
