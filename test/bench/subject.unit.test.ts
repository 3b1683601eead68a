import { fileURLToPath } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'
import { Subject } from '../../bench/subject/subject.js'

const MEGABYTE = 1_024 * 1_024

it("a function's peak memory is its own, not that of the process that started it", async () => {
  const ballast = Buffer.alloc(400 * MEGABYTE, 1)
  const subject = await Subject.start({
    program: fileURLToPath(new URL('../../bench/subject-process.ts', import.meta.url)),
    flags: ['--import', 'tsx'],
    module: `data:text/javascript,export const handler = async () => Buffer.alloc(${100 * MEGABYTE}, 1).length`,
    variables: {},
  })
  onTestFinished(() => subject.stop())
  const { peakMegabytes } = await subject.run(1)
  expect(peakMegabytes).toBeGreaterThan(100)
  expect(peakMegabytes).toBeLessThan(ballast.length / MEGABYTE)
})
