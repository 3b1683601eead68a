import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, it, onTestFinished, vi } from 'vitest'
import { wellFormedTraceHeader } from '../../lib/event/trace.js'
import { recordOutbox } from '../../lib/testing/index.js'
import { thingHappened } from '../support/events.js'

const root = 'Root=1-5759e988-bd862e3fe1be46a994272793'

it.each([root, `${root};Sampled=1`, `${root};Sampled=?`, `${root};Parent=53995c3f42cd8ad8;Sampled=0`])(
  'a well-formed X-Ray header is kept: %s',
  (header) => {
    expect(wellFormedTraceHeader(header)).toBe(header)
  },
)

it.each([
  undefined,
  '',
  7,
  'Root=1-5759e988',
  `${root};`,
  `${root};Sampled=2`,
  `${root};Parent=53995c3f`,
  `${root}\nSampled=1`,
  `${root};Lineage=${'a'.repeat(500)}`,
])('a malformed X-Ray header is dropped: %j', (header) => {
  expect(wellFormedTraceHeader(header)).toBeUndefined()
})

it.each([
  `${root};Parent=53995c3f42cd8ad8;Sampled=1;Lineage=a87bd80c:0|68fd508a:5|c512fbe3:2`,
  `${root};Lineage=1:a87bd80c:15;Parent=53995c3f42cd8ad8;Self=1-67891234-12456789abcdef012345678;Sampled=1`,
])('only Root, Parent and Sampled are passed on, so that Lambda sees no loop: %s', (header) => {
  expect(wellFormedTraceHeader(header)).toBe(`${root};Parent=53995c3f42cd8ad8;Sampled=1`)
})

it("each concurrent invocation takes its header from Lambda's InvokeStore, and the variable is the fallback", async () => {
  const invocations = new AsyncLocalStorage<string>()
  vi.stubGlobal('awslambda', { InvokeStore: { getXRayTraceId: () => invocations.getStore() } })
  vi.stubEnv('_X_AMZN_TRACE_ID', root)
  onTestFinished(() => void vi.unstubAllGlobals().unstubAllEnvs())
  const { outbox } = recordOutbox()
  const written = async () => {
    const event = thingHappened.create({ aggregateId: 'a', data: { text: '' } })
    const [item] = await outbox.batch().add(event).items()
    return item?.Put.Item?.['obTrace']
  }
  const headers = [`${root};Sampled=0`, `${root};Sampled=1`]
  expect(await Promise.all(headers.map((header) => invocations.run(header, written)))).toEqual(headers)
  expect(await written()).toBe(root)
})
