import { expect, it } from 'vitest'
import { FunctionFailures } from '../../../console/watch/function-failures.js'

const REST_REQUEST = { requestContext: {}, httpMethod: 'POST', path: '/loans' }

function failuresAfter(
  endings: readonly object[],
  { payload = {}, isInLane = false, functionName = 'api' } = {},
) {
  const failures = new FunctionFailures(() => undefined)
  for (const [place, ending] of endings.entries()) {
    const invocation = { functionName, requestId: `r${place}`, at: new Date(place) }
    failures.onInvocation(
      { kind: 'begin', ...invocation, payload: JSON.stringify(payload), payloadBytes: 0 },
      false,
    )
    failures.onInvocation({ kind: 'end', ...invocation, ...ending }, isInLane)
  }
  return failures.of([{ name: 'Shop/Api', functionName: 'api' }])
}

it('counts timeouts as one error, and keeps it after a success', () => {
  const timeouts = ['r0', 'r1'].map((id) => ({
    errorType: 'Sandbox.Timedout',
    errorMessage: `RequestId: ${id} Error: Too slow`,
  }))
  expect(failuresAfter([...timeouts, { response: 'null' }])).toEqual([
    { name: 'Shop/Api', text: 'Sandbox.Timedout: Too slow', count: 2, at: 1, request: null },
  ])
})

it("keeps a function's three newest errors", () => {
  const failures = failuresAfter([...'ABCAD'].map((errorType) => ({ errorType })))
  expect(failures.map(({ text }) => text)).toEqual([...'DAC'])
})

it('explains a body that is not a string, but only for an HTTP request', () => {
  const endings = [{ response: '{"statusCode":200,"body":{}}' }]
  expect(failuresAfter(endings)).toEqual([])
  expect(failuresAfter(endings, { payload: REST_REQUEST })).toMatchObject([
    { text: expect.stringContaining('JSON.stringify'), request: 'POST /loans' },
  ])
})

it("leaves a consumer's crash to its lane, but not a 5xx, which the lane takes for a success", () => {
  expect(
    failuresAfter([{ errorType: 'Error' }, { response: '{"statusCode":500}' }], { isInLane: true }),
  ).toMatchObject([{ text: 'Answered 500' }])
})

it("leaves out functions that are not the app's own", () => {
  expect(failuresAfter([{ errorType: 'Error' }], { functionName: 'relay' })).toEqual([])
})
