import { expect, it } from 'vitest'
import { runCheck } from './set-up.js'

it.each([
  ['a throttled call', 'ThrottlingException', 'slow down', 'ThrottlingException: slow down'],
  [
    'a denied call',
    'AccessDeniedException',
    'User: x is not authorized to perform: dynamodb:DescribeTable on y',
    'You lack permission for dynamodb:DescribeTable',
  ],
])('reports a check as unknown after %s', async (_, name, message, what) => {
  const table = Object.assign(new Error(message), { name })
  expect(await runCheck('index', { table })).toMatchObject([{ check: 'index', result: 'unknown', what }])
})

it('reports a missing relay-failure queue', async () => {
  const check = 'relay-failure queue'
  const what = 'The queue is missing, so records that the stream mapping discards are not reported'
  expect(await runCheck(check, {})).toEqual([{ check, result: 'problem', what, mend: expect.any(String) }])
})
