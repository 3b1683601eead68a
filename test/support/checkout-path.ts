import { join } from 'node:path'

/** The path of a file in this checkout, whatever the working directory is. */
export function checkoutPath(path: string): string {
  return join(import.meta.dirname, '../..', path)
}
