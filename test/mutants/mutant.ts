/** The product without one of its safeguards. */
export interface Mutant {
  /** The safeguard that is removed. */
  readonly without: string
  /** Relative to the repository's root. */
  readonly file: string
  /** The code to replace. It must occur exactly once in the file. */
  readonly text: string
  readonly instead: string
  /** The test file that must fail. It has to import the changed file, because the bundled handlers are not rebuilt. */
  readonly killedBy: string
}
