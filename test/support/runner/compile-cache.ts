import { flushCompileCache } from 'node:module'
import { afterAll } from 'vitest'

// Node writes its compile cache when a process exits, but Vitest ends its workers with a signal.
afterAll(() => flushCompileCache())
