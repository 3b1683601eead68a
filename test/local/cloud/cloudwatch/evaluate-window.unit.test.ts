import { describe, expect, it } from 'vitest'
import {
  evaluateWindow,
  type MissingDataTreatment,
} from '../../../../local/cloud/cloudwatch/metric-alarm-status.js'

/** `0` is within the threshold, `X` breaches it, and `-` is missing. The latest point comes last. */
const parsePoints = (text: string): readonly (boolean | undefined)[] =>
  text.split(' ').map((point) => (point === '-' ? undefined : point === 'X'))

const TREATMENTS: readonly MissingDataTreatment[] = ['missing', 'ignore', 'breaching', 'notBreaching']

/** The next state for each treatment of missing data. `stays` means that the alarm keeps its current state. */
function nextStates(text: string, datapointsToAlarm: number): readonly string[] {
  const rules = { evaluationPeriods: 3, datapointsToAlarm }
  return TREATMENTS.map((treatMissingData) => {
    const [whenOk, whenAlarm] = (['OK', 'ALARM'] as const).map((current) =>
      evaluateWindow(parsePoints(text), { ...rules, treatMissingData }, current),
    )
    return whenOk === whenAlarm ? String(whenOk) : 'stays'
  })
}

// The cases come from the tables at
// https://docs.aws.amazon.com/AmazonCloudWatch/latest/monitoring/alarms-and-missing-data.html
describe('evaluateWindow with three out of three data points', () => {
  it.each([
    ['0 - X - X', ['OK', 'OK', 'OK', 'OK']],
    ['0 - - - -', ['OK', 'OK', 'OK', 'OK']],
    ['- - - - -', ['INSUFFICIENT_DATA', 'stays', 'ALARM', 'OK']],
    ['0 X X - X', ['ALARM', 'ALARM', 'ALARM', 'ALARM']],
    ['- - X - -', ['ALARM', 'stays', 'ALARM', 'OK']],
    ['- - - - X', ['stays', 'stays', 'ALARM', 'OK']],
    ['X X X 0 0', ['OK', 'OK', 'OK', 'OK']],
  ])('evaluates %s to %j', (text, expected) => {
    expect(nextStates(text, 3)).toEqual(expected)
  })
})

describe('evaluateWindow with two out of three data points', () => {
  it.each([
    ['0 - X - X', ['ALARM', 'ALARM', 'ALARM', 'ALARM']],
    ['0 0 X 0 X', ['ALARM', 'ALARM', 'ALARM', 'ALARM']],
    ['0 - X - -', ['OK', 'OK', 'ALARM', 'OK']],
    ['- - - - 0', ['OK', 'OK', 'ALARM', 'OK']],
    ['- - - X -', ['ALARM', 'stays', 'ALARM', 'OK']],
  ])('evaluates %s to %j', (text, expected) => {
    expect(nextStates(text, 2)).toEqual(expected)
  })
})

describe('evaluateWindow for a new alarm', () => {
  it('uses the data points that exist so far', () => {
    const rules = { evaluationPeriods: 1, datapointsToAlarm: 1, treatMissingData: 'missing' } as const
    expect(evaluateWindow([true], rules, 'INSUFFICIENT_DATA')).toBe('ALARM')
    expect(evaluateWindow([false], rules, 'INSUFFICIENT_DATA')).toBe('OK')
    expect(evaluateWindow([], rules, 'OK')).toBe('INSUFFICIENT_DATA')
  })
})
