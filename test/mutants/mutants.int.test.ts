import { isDeepStrictEqual } from 'node:util'
import { expect, it } from 'vitest'
import { changedSinceLastRelease, LAST_RELEASE, releaseModules } from '../support/earlier-releases.js'
import { MUTANTS } from './mutants.js'
import { copyCheckout, type Mutant, mutate } from './mutated-copy.js'
import { startVitest, type TestCase } from './run-tests.js'

// Removing any safeguard makes a test fail. The same test passes in the unchanged copy, so the removal is the cause.

/** The mutants that are new, or whose source or test has changed. The first one always runs, to test the runner itself. */
async function changedMutants(): Promise<readonly Mutant[]> {
  const changed = changedSinceLastRelease()
  const released = await releaseModules<{ MUTANTS: Mutant[] }>(LAST_RELEASE, ['test/mutants/mutants'])
  const isReleased = (mutant: Mutant): boolean =>
    released.MUTANTS.some((old) => isDeepStrictEqual(old, mutant))
  return MUTANTS.filter(
    (mutant, place) =>
      place === 0 || !isReleased(mutant) || changed.has(mutant.file) || changed.has(mutant.killedBy),
  )
}

// A whole run of .ci/run sets this, and leaves the other mutants to its step `before-release`.
const mutants = process.env['SKIP_REPEATS'] === '1' ? await changedMutants() : MUTANTS

const copy = await copyCheckout()
const runTests = await startVitest(copy, [...new Set(mutants.map(({ file }) => file))])

const killers: TestCase[] = []

it.for(mutants.map((mutant) => [mutant.without, mutant] as const))(
  'a test fails without %s',
  { timeout: 300_000 },
  async ([, mutant]) => {
    await mutate(copy, mutant)
    const { failed, errors } = await runTests([mutant.killedBy])
    expect(failed, `${mutant.killedBy} did not notice. ${errors}`).not.toEqual([])
    killers.push(...failed)
  },
)

// This comes last, so it also shows that no mutant stayed in the copy or in its cache.
it('the tests that failed pass in the unchanged copy', { timeout: 600_000 }, async () => {
  expect(killers).not.toEqual([])
  const files = [...new Set(killers.map(({ file }) => file))]
  const titles = killers.map(({ name }) => name.replaceAll(/[^\w ]/g, '\\$&'))
  const { passed, errors } = await runTests(files, `(${titles.join('|')})$`)
  expect(passed, errors).toEqual(expect.arrayContaining(killers))
})
