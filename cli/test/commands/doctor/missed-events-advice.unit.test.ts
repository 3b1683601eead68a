import { expect, it } from 'vitest'
import { sendMissedAdvice } from '../../../commands/doctor/check.js'
import { warnOfEditedPattern, warnOfNarrowPattern } from '../../../commands/doctor/checks/patterns.js'

it.each([
  ['a broken connection', sendMissedAdvice()],
  ["a foreign consumer's broken connection", sendMissedAdvice(true)],
  ['an edited pattern', warnOfEditedPattern('Mail', 'Shop', 'Rule').mend],
  ['a narrow pattern', warnOfNarrowPattern('Mail').mend],
])('the advice for %s asks when it began, because `verify` would check only a day', (_, advice) => {
  expect(advice).toMatch(/`outbox verify [^`]*--since <time before the fault began>`/)
})
