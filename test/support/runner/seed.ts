import * as fc from 'fast-check'
import { SEED } from '../../../local/test/support/seed.js'

// Every property test of a run uses the seed that vitest.config.ts chose, so that TEST_SEED repeats the run.
fc.configureGlobal({ seed: SEED })
