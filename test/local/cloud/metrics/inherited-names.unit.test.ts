import { describe, expect, it } from 'vitest'
import { evaluate } from '../../../../local/cloud/metrics/expression/evaluate.js'
import { statistic } from '../../../../local/cloud/metrics/metric-series.js'

describe.each(['constructor', 'toString', '__proto__'])('the inherited property name %s', (name) => {
  it('is not a statistic', () => {
    expect(statistic(name)).toBeUndefined()
  })

  it('is not a metric math function', () => {
    const range = { from: 0, to: 60_000 }
    const context = { id: 'e', label: undefined, known: new Map(), metrics: [], range, period: 60 }
    expect(() => evaluate(`${name}(1)`, context)).toThrow(`does not support the function ${name}`)
  })
})
