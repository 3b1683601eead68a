// The release's tests find its pages and examples from the working directory.
import { inject } from 'vitest'

declare module 'vitest' {
  interface ProvidedContext {
    /** Where the last release is checked out. */
    readonly releaseFolder: string
  }
}

process.chdir(inject('releaseFolder'))
