import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

setFlagsFromString('--expose-gc')
const collect: unknown = runInNewContext('gc')

/** Runs the garbage collector. */
export async function collectGarbage(): Promise<void> {
  if (typeof collect !== 'function')
    throw new Error('This Node version does not expose its garbage collector')
  // A WeakRef keeps its target alive until the next turn of the event loop.
  await new Promise((resolve) => setImmediate(resolve))
  collect()
}

/** The bytes in use on the heap after a garbage collection. */
export async function heldBytes(): Promise<number> {
  await collectGarbage()
  await collectGarbage()
  return process.memoryUsage().heapUsed
}
