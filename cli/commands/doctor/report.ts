import type { Report } from '../operation.js'
import { plural, printable } from '../text.js'
import type { Finding } from './check.js'
import type { Diagnosis } from './doctor.js'

export function doctorReport(diagnosis: Diagnosis): Report {
  return { json: diagnosis, lines: doctorLines(diagnosis.findings), isFailed: !diagnosis.ok }
}

const RESULT_WIDTH = 'problem'.length

/** The text output. */
function doctorLines(findings: readonly Finding[]): string[] {
  const width = Math.max(...findings.map(({ check }) => check.length))
  const count = (wanted: Finding['result']): number =>
    findings.filter(({ result }) => result === wanted).length
  return [
    ...findings.flatMap(({ check, result, what, mend }) => [
      printable(`${result.padEnd(RESULT_WIDTH)}  ${check.padEnd(width)}  ${what}`),
      ...(mend === undefined ? [] : [printable(`${' '.repeat(RESULT_WIDTH + width + 4)}→ ${mend}`)]),
    ]),
    `${count('ok')} ok, ${plural(count('problem'), 'problem')}, ${count('unknown')} unknown`,
  ]
}
