// Users copy the examples, the recipes and the manual's samples. So the local cloud must warn of none of their functions.

import { afterAll, expect } from 'vitest'

const RUNS_SAMPLES = /\/test\/(docs|examples|migration|other-libraries|patterns|recipes)\//

if (RUNS_SAMPLES.test(expect.getState().testPath ?? '')) {
  const warnings: string[] = []
  const collect = ({ name, message }: Error): void => {
    if (name === 'OutboxWarning' && message.startsWith('Function ')) warnings.push(message)
  }
  process.on('warning', collect)
  afterAll(() => {
    process.off('warning', collect)
    expect(warnings, "warnings of this file's functions").toEqual([])
  })
}
