import type { Reporter } from 'vitest/node'

/** Prints a dot for each test file, and then the seed and the start time. Vitest's `minimal` reporter adds the failures and the totals. */
export const progress: Reporter = {
  onTestModuleEnd: () => void process.stdout.write('.'),
  onTestRunEnd: () =>
    void process.stdout.write(
      `\nThe tests ran with TEST_SEED=${process.env['TEST_SEED']} TEST_TIME=${process.env['TEST_TIME']}\n`,
    ),
}
