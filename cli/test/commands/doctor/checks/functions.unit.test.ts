import { expect, it } from 'vitest'
import { START } from '../../../../../test/support/fake-clock.js'
import type { Finding } from '../../../../commands/doctor/check.js'
import { type Deployment, MINUTE, runCheck } from '../set-up.js'

it.each<[string, string, Deployment, string]>([
  ['functions', 'missing functions', {}, "Some of the outbox's functions are missing: relay, redrive"],
  ['sweeps', 'that no sweep has run', {}, 'None in the last 65 minutes: nothing is retried'],
  [
    'sweeps',
    'that the sweeps have stopped',
    { sweeps: [1, 1, 1], silence: 7 },
    'None for 7 min. Before that, there was one every 1 min',
  ],
])('the "%s" check reports %s', async (check, _, deployment, what) => {
  expect(await runCheck(check, deployment)).toEqual([
    { check, result: 'problem', what, mend: expect.any(String) },
  ])
})

it.each<[string, string, Deployment, Finding['result'], string]>([
  ['sweeps', 'recent sweeps', { sweeps: [1, 2] }, 'ok', '3 in the last 30 minutes'],
  [
    'sweeps',
    'a short pause in the sweeps',
    { sweeps: [1, 1, 1], silence: 6 },
    'ok',
    '3 in the last 30 minutes',
  ],
  [
    'sweeps',
    'a single sweep within the last hour',
    { sweeps: [1], silence: 59 },
    'ok',
    'the last 59 min ago',
  ],
  [
    'sweeps',
    'a sweeper that was just deployed',
    { deployedAt: START - MINUTE },
    'unknown',
    'None yet: the sweeper was deployed a moment ago',
  ],
])('the "%s" check reports no problem for %s', async (check, _, deployment, result, what) => {
  expect(await runCheck(check, deployment)).toMatchObject([{ check, result, what }])
})
