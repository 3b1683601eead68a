import type { Check } from '../check.js'
import { invoke } from './probe.js'

export const LAMBDA_MODULES: Check = {
  id: 'lambda-modules',
  kind: 'observation',
  assumption: "Lambda turns off Node's `require` of an ES module, and its detection of one in a `.js` file.",
  dependents: ['local/cloud/services/lambda/function/node-flags.ts'],
  expected: 'require: off; detection: off',
  run: async (context) => {
    const { requiresEsm, detectsEsm } = await invoke(context, 'Writer', 'moduleFeatures', undefined)
    return `require: ${requiresEsm ? 'on' : 'off'}; detection: ${detectsEsm ? 'on' : 'off'}`
  },
}
