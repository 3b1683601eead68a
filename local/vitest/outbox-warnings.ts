// Turns `OUTBOX_` warnings into failures. A warning does not say which test caused it, so it belongs to the test that is
// running. If no test is running, or several are, the warning fails the file, so that no innocent test gets the blame.
//
// The warnings come from an internal channel, so a mock of `process.emitWarning` cannot hide one, and neither can the
// test's own `--no-warnings`.

import { type TestAPI, type TestContext, test } from 'vitest'
import { type OutboxWarning, warningChannel } from '../cloud/core/outbox-warnings.js'

type Task = TestContext['task']

// A file can have several `localCloudTest`s, but only one process. They share this state, and report a warning once.
const runningTests: Set<Task> = new Set()
const fileWarnings: Set<string> = new Set()
/** Kept across a test's retries. Each warning appears only once, so a retry would otherwise pass. */
const testWarnings: WeakMap<Task, Set<string>> = new WeakMap()
let deployments: number = 0

interface WarningFixtures {
  readonly outboxWarningsOfFile: undefined
  readonly outboxWarningsOfTest: undefined
}

/** Returns vitest's `test` with two automatic fixtures. Add the cloud after them, so that they see it start and stop. */
export function extendWithWarningCheck(): TestAPI {
  // The file's fixture starts only with its first test, which is too late for a warning in `beforeAll`.
  let stopRecording = startRecording()
  const extended: unknown = test.extend<WarningFixtures>({
    outboxWarningsOfFile: [
      // biome-ignore lint/correctness/noEmptyPattern: vitest reads a fixture's dependencies from this pattern
      async ({}, use) => {
        // Without isolation, several files can share this `test`, and the file before has stopped the recording.
        stopRecording()
        stopRecording = startRecording()
        await use(undefined)
        stopRecording()
        const warnings = [...fileWarnings]
        fileWarnings.clear()
        assertNoWarnings('This file', warnings)
      },
      { scope: 'file', auto: true },
    ],
    outboxWarningsOfTest: [
      async ({ outboxWarningsOfFile: _, task, onTestFinished }, use) => {
        runningTests.add(task)
        // This runs after `afterEach` and the other fixtures' cleanup. Vitest adds its error to the test's own.
        onTestFinished(() => finishTest(task))
        await use(undefined)
      },
      { auto: true },
    ],
  })
  return extended as TestAPI
}

/** The cloud starts inside the first test that uses it, but that test is not the cause of the deployment's warnings. */
export async function runAsDeployment<T>(deploy: () => Promise<T>): Promise<T> {
  deployments++
  try {
    return await deploy()
  } finally {
    deployments--
  }
}

/** Returns a function that stops the recording. */
function startRecording(): () => void {
  const onWarning = (warning: unknown): void => {
    const { code, message } = warning as OutboxWarning
    if (code.startsWith('OUTBOX_')) recordWarning(`[${code}] ${message}`)
  }
  warningChannel.subscribe(onWarning)
  return () => warningChannel.unsubscribe(onWarning)
}

function recordWarning(warning: string): void {
  const [task, ...others] = runningTests
  if (deployments > 0) fileWarnings.add(`During the deployment: ${warning}`)
  else if (task === undefined) fileWarnings.add(`Outside the tests of \`localCloudTest\`: ${warning}`)
  else if (others.length > 0) {
    const names = [task, ...others].map(({ name }) => `'${name}'`).join(', ')
    fileWarnings.add(`During the concurrent tests ${names}: ${warning}`)
  } else testWarnings.set(task, new Set(testWarnings.get(task)).add(warning))
}

function finishTest(task: Task): void {
  runningTests.delete(task)
  const warnings = [...(testWarnings.get(task) ?? [])]
  // Vitest drops the errors of a test that has called `skip()`.
  if (task.result?.state !== 'skip') assertNoWarnings('This test', warnings)
  else for (const warning of warnings) fileWarnings.add(`During the skipped test '${task.name}': ${warning}`)
}

function assertNoWarnings(subject: string, warnings: readonly string[]): void {
  if (warnings.length === 0) return
  const count = warnings.length === 1 ? 'a warning' : `${warnings.length} warnings`
  const lines = warnings.map((warning) => `\n- ${warning}`).join('')
  throw new Error(`${subject} got ${count} (see \`failOnOutboxWarnings\`):${lines}`)
}
