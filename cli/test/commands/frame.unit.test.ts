import { expect, it, vi } from 'vitest'
import { runChange } from '../../commands/frame.js'
import type { Operation, Printer } from '../../commands/operation.js'

const PRINTER: Printer<string, string> = {
  dryRun: (plan) => ({ json: { plan }, lines: [`would ${plan}`] }),
  preview: (plan) => ({ lines: [plan], question: 'Go' }),
  result: (result) => ({ json: { result }, lines: [result], hints: ['a hint'], warnings: ['a warning'] }),
}

async function change(
  flags: Parameters<typeof runChange>[2],
  steps: Partial<Operation<string, string>> = {},
  answer = 'y',
) {
  const out: string[] = []
  const error: string[] = []
  const operation = { select: async () => 'plan', apply: vi.fn(async () => 'done'), close: vi.fn(), ...steps }
  const terminal = { out: out.push.bind(out), error: error.push.bind(error), ask: async () => answer }
  const code = await runChange(operation, PRINTER, flags, terminal).catch((thrown: Error) => thrown.message)
  expect(operation.close).toHaveBeenCalledOnce()
  return { code, out, error, apply: operation.apply }
}

it('shows the plan on stderr, and the result on stdout', async () => {
  expect(await change({})).toMatchObject({ code: 0, out: ['done'], error: ['plan', 'a hint', 'a warning'] })
})

it('prints one document and no hints with --json', async () => {
  const explain = () => ({ hints: ['a typo'] })
  expect(await change({ json: true }, { explain })).toMatchObject({
    out: ['{"result":"done"}'],
    error: ['plan', 'a warning'],
  })
})

it('changes nothing in a dry run, even with --yes, or when the user declines', async () => {
  const [dry, declined] = [await change({ dryRun: true, yes: true }), await change({}, {}, 'n')]
  expect(dry).toMatchObject({ code: 0, out: ['would plan'] })
  expect(declined).toMatchObject({ code: 1, out: [], error: ['plan', 'Nothing was done.'] })
  for (const { apply } of [dry, declined]) expect(apply).not.toHaveBeenCalled()
})

it('tells a change to stop at Ctrl-C, and still reports', async () => {
  const { out } = await change(
    {},
    {
      apply: async (_, { isInterrupted }) => {
        process.listeners('SIGINT').at(-1)?.('SIGINT')
        await Promise.resolve()
        return isInterrupted() ? 'stopped' : 'done'
      },
    },
  )
  expect(out).toEqual(['stopped'])
})

it('prints JSON when a change breaks off, but not when it cannot start', async () => {
  const broken = () => Promise.reject(new Error('Broken'))
  const document = ['{"complete":false,"error":"Error: Broken"}']
  expect(await change({ json: true }, { apply: broken })).toMatchObject({ code: 'Broken', out: document })
  expect((await change({ json: true, dryRun: true }, { rehearse: broken })).out).toEqual(document)
  expect((await change({ json: true }, { select: broken })).out).toEqual([])
  expect((await change({}, { apply: broken })).out).toEqual([])
})
