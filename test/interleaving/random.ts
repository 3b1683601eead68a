import type { V7Generator } from 'uuidv7'
import { seededRandom } from '../../local/cloud/time/seeded-random.js'

let random = seededRandom(0)
let ids: V7Generator | undefined

/**
 * The only source of randomness for the code under test and the fakes: fences, IDs, jitter and index lag. So a
 * simulation with the same seed and steps repeats exactly.
 */
export const seeded: {
  readonly restart: (seed: number) => void
  /** From 0 (inclusive) to 1 (exclusive). */
  readonly next: () => number
  /** Replaces `randomSuffix`, which ends a fence. */
  readonly suffix: () => string
  /** Replaces `uuidv7`. It takes the real generator class as an argument, because the module is mocked. */
  readonly id: (Generator: typeof V7Generator) => string
} = {
  restart: (seed) => {
    random = seededRandom(seed)
    ids = undefined
  },
  next: () => random(),
  suffix: () => Buffer.from(Array.from({ length: 4 }, () => Math.floor(random() * 256))).toString('hex'),
  id: (Generator) => {
    ids ??= new Generator({ nextUint32: () => Math.floor(random() * 2 ** 32) })
    return ids.generate().toString()
  },
}

/**
 * Makes all the choices within one step from a single random number, by using up its digits. 0 always chooses the first
 * and most harmless option, so fast-check shrinks a failure towards harmless steps.
 */
export class Chooser {
  #rest: number

  constructor(number: number) {
    this.#rest = number
  }

  /** Returns a whole number from 0 to `count - 1`. */
  below(count: number): number {
    const digit = this.#rest % count
    this.#rest = Math.floor(this.#rest / count)
    return digit
  }

  /** Returns true with a probability of 1 in `count`. */
  oneIn(count: number): boolean {
    return this.below(count) === count - 1
  }

  from<T>(list: readonly T[]): T | undefined {
    return list.length === 0 ? undefined : list[this.below(list.length)]
  }
}
