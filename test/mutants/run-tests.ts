import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { afterAll } from 'vitest'

export interface TestCase {
  readonly file: string
  readonly name: string
  /** The name, after those of its `describe` blocks. */
  readonly fullName: string
}

export interface TestRun {
  readonly passed: readonly TestCase[]
  /** A file that could not be loaded has no failed tests. */
  readonly failed: readonly TestCase[]
  /** The messages of all errors, including those of files that could not be loaded. */
  readonly errors: string
}

/**
 * Starts Vitest in a checkout, and returns a function that runs test files there. Starting it takes longer than most
 * files do, so all runs share it. Each run still gets new worker processes, and reads the `changing` files again.
 */
export async function startVitest(
  folder: string,
  changing: readonly string[],
): Promise<(files: readonly string[], titlePattern?: string) => Promise<TestRun>> {
  const { TEST_RESULTS, GRANTS_FOLDER, VITEST, ...env } = process.env
  const runner = fork(join(folder, 'test/mutants/runner.mjs'), changing, {
    cwd: folder,
    env,
    execArgv: [],
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  })
  const exited = once(runner, 'exit')
  afterAll(async () => {
    if (runner.connected) runner.disconnect()
    await exited
  })
  const crashed = async (): Promise<never> => {
    throw new Error(`Vitest exited with ${(await exited).join(' ')}`)
  }
  const reply = async (): Promise<TestRun> => (await Promise.race([once(runner, 'message'), crashed()]))[0]
  await reply()
  return (files, titlePattern) => {
    runner.send({ files, titlePattern })
    return reply()
  }
}
