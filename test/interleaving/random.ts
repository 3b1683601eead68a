import type { V7Generator } from 'uuidv7'
import { seededRandom } from '../../local/cloud/time/seeded-random.js'

let random = seededRandom(0)
let ids: V7Generator | undefined

/**
 * The one source of what the code under test calls random: fences, ids, jitter. A world that begins again with the same
 * seed goes the same way.
 */
export const chance: {
  readonly restart: (seed: number) => void
  /** From 0 (inclusive) to 1 (exclusive). */
  readonly next: () => number
  /** The end of a fence. */
  readonly end: () => string
  /** An event's id from the world's own generator, which the given class makes. */
  readonly id: (Generator: typeof V7Generator) => string
} = {
  restart: (seed) => {
    random = seededRandom(seed)
    ids = undefined
  },
  next: () => random(),
  end: () => Buffer.from(Array.from({ length: 4 }, () => Math.floor(random() * 256))).toString('hex'),
  id: (Generator) => {
    ids ??= new Generator({ nextUint32: () => Math.floor(random() * 2 ** 32) })
    return ids.generate().toString()
  },
}

/**
 * What a step draws, out of one number: digit by digit, each of another base. 0 draws the first of everything, which is
 * always the dull one, so that a failure shrinks to few and dull steps.
 */
export class Draw {
  #rest: number

  constructor(number: number) {
    this.#rest = number
  }

  /** From 0 to below `count`. */
  take(count: number): number {
    const taken = this.#rest % count
    this.#rest = Math.floor(this.#rest / count)
    return taken
  }

  /** True once in so many draws. */
  oneIn(count: number): boolean {
    return this.take(count) === count - 1
  }

  pick<T>(list: readonly T[]): T | undefined {
    return list.length === 0 ? undefined : list[this.take(list.length)]
  }
}
