import { join } from 'node:path'

/**
 * The path of a file in the checkout that this test belongs to. `npm run test:releases` runs earlier releases' tests in
 * today's working directory, where a relative path would give them today's examples and pages.
 */
export function checkoutPath(path: string): string {
  return join(import.meta.dirname, '../..', path)
}
