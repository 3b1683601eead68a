import { expect, it } from 'vitest'
import { CONSTRUCT_MUTANTS } from './construct-mutants.js'
import { CONSUMER_MUTANTS } from './consumer-mutants.js'
import { DELIVERY_MUTANTS } from './delivery-mutants.js'
import { copyCheckout, mutate } from './mutated-copy.js'
import { OPERATOR_MUTANTS } from './operator-mutants.js'
import { startVitest } from './run-tests.js'
import { WRITER_MUTANTS } from './writer-mutants.js'

// Removing any safeguard makes a test fail. The same files pass in the unchanged copy, so the removal is the cause.

const MUTANTS = [
  ...WRITER_MUTANTS,
  ...DELIVERY_MUTANTS,
  ...CONSUMER_MUTANTS,
  ...CONSTRUCT_MUTANTS,
  ...OPERATOR_MUTANTS,
]

const copy = await copyCheckout()
const runTests = await startVitest(copy, [...new Set(MUTANTS.map(({ file }) => file))])

it.each(MUTANTS)('without $without, $killedBy fails', { timeout: 300_000 }, async (mutant) => {
  await mutate(copy, mutant)
  const { failed, errors } = await runTests([mutant.killedBy])
  expect(failed, errors).not.toEqual([])
})

// This comes last, so it also shows that no mutant stayed in the copy or in its cache.
it('all of these files pass in the unchanged copy', { timeout: 600_000 }, async () => {
  const files = [...new Set(MUTANTS.map(({ killedBy }) => killedBy))]
  const { passedFiles, failed, errors } = await runTests(files)
  expect({ passedFiles, failed }, errors).toEqual({ passedFiles: files.length, failed: [] })
})
