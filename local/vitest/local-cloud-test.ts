import { type TestAPI, test } from 'vitest'
import { LocalCloud, type LocalCloudOptions } from '../cloud/index.js'

/** The fixtures that each test receives. */
export interface LocalCloudFixtures {
  /** The options of this file's cloud. To change them, call `test.override('cloudOptions', …)` at the top level. */
  readonly cloudOptions: LocalCloudOptions
  /** The local cloud. It starts with the first test that uses it, and stops after the file's last test. */
  readonly cloud: LocalCloud
}

/**
 * Returns vitest's `test` with one local cloud per test file. Each cloud uses free ports, so files can run in parallel.
 *
 * The tests in a file share the cloud and its data, so give each test its own IDs.
 *
 * @example
 * ```ts
 * const test = localCloudTest({ assembly: 'cdk.out' })
 *
 * test('an order is shipped', async ({ cloud }) => {
 *   await placeOrder(cloud)
 *   await cloud.clock.advance('2h')
 * })
 * ```
 */
export function localCloudTest(options: LocalCloudOptions = {}): TestAPI<LocalCloudFixtures> {
  return test.extend<LocalCloudFixtures>({
    cloudOptions: [options, { scope: 'file' }],
    cloud: [
      async ({ cloudOptions }, use) => {
        const cloud = await LocalCloud.start(cloudOptions)
        try {
          await use(cloud)
        } finally {
          await cloud.stop()
        }
      },
      { scope: 'file' },
    ],
  })
}
