import { CONSTRUCT_MUTANTS } from './construct-mutants.js'
import { CONSUMER_MUTANTS } from './consumer-mutants.js'
import { DELIVERY_MUTANTS } from './delivery-mutants.js'
import type { Mutant } from './mutated-copy.js'
import { OPERATOR_MUTANTS } from './operator-mutants.js'
import { WRITER_MUTANTS } from './writer-mutants.js'

export const MUTANTS: readonly Mutant[] = [
  ...WRITER_MUTANTS,
  ...DELIVERY_MUTANTS,
  ...CONSUMER_MUTANTS,
  ...CONSTRUCT_MUTANTS,
  ...OPERATOR_MUTANTS,
]
