import fc from 'fast-check'

// Every property test of a run uses the seed that vitest.config.ts chose, so that TEST_SEED repeats the run.
fc.configureGlobal({ seed: Number(process.env['TEST_SEED']) })
