// The process that run-tests.ts starts. Its arguments are the source files that may change between runs.
// Each message names test files, and perhaps a pattern for titles. Each reply is their result.
import { resolve } from 'node:path'
import { createVitest } from 'vitest/node'

// Vitest remembers the results of earlier runs, so each run collects its own.
const tests = []
const modules = []
const reporter = {
  onTestCaseResult: (test) => tests.push(test),
  onTestModuleEnd: (module) => modules.push(module),
}
const vitest = await createVitest('test', { watch: false, bail: 1, reporters: [reporter] })
await vitest.standalone()

process.once('disconnect', () => void vitest.exit(true))
process.on('message', async ({ files, titlePattern = '' }) => {
  vitest.setGlobalTestNamePattern(titlePattern)
  for (const changing of process.argv.slice(2)) vitest.invalidateFile(resolve(changing))
  await vitest.runTestSpecifications(await vitest.globTestSpecifications(files))
  const ended = tests.splice(0)
  const withState = (state) => ended.filter((test) => test.result().state === state)
  const describe = ({ module, name, fullName }) => ({ file: module.relativeModuleId, name, fullName })
  const errors = [
    ...modules.splice(0).flatMap((module) => module.errors()),
    ...withState('failed').flatMap((test) => test.result().errors),
  ]
  process.send({
    passed: withState('passed').map(describe),
    failed: withState('failed').map(describe),
    errors: errors.map(({ message }) => message).join('\n'),
  })
})
process.send('ready')
