// What docs/deploying.md says under "A new rule misses events". The outbox has a customer key, whose policy must not
// widen the gap.

import { expect, it } from 'vitest'
import { type Deployed, order, setUp } from '../../cli/test/commands/verify/set-up.js'

const { cloud, assembly, must, verify, commit, effects } = await setUp({ isEncrypted: true }, [])
const consumers: Deployed[] = []

it.each([
  { keeper: 'its own', name: 'Mail', type: 'Sent', compact: false },
  { keeper: 'a shared', name: 'Bill', type: 'Billed', compact: true },
])(
  'with $keeper keeper, a new rule drops an event of a new type before its queues have policies, and a resend sends it once',
  async ({ name, type, compact }) => {
    const since = new Date(cloud.clock.now()).toISOString()
    const parts = ['Rule', 'UndeliveredQueuePolicy', 'QueuePolicy']
    const created: string[] = []
    consumers.push({ name, types: [type] })
    // One event follows each part, and has that part's name as its aggregate ID.
    await cloud.deploy(assembly(consumers, { compact }), {
      onChange: async ({ logicalId }) => {
        const part = parts.find((one) => logicalId.startsWith(`Outbox${name}${one}`))
        if (part === undefined) return
        created.push(part)
        await commit(order(type, part, 1))
        await cloud.quiet()
      },
    })
    expect(created).toEqual(parts)
    const effectsAfter = async (...words: string[]): Promise<number[]> => {
      await must(...words)
      await cloud.clock.advance('20s')
      return Promise.all(parts.map(async (part) => (await effects(name, part)).length))
    }
    await cloud.clock.advance('2m')

    expect(await effectsAfter('recover', name)).toEqual([0, 1, 1])
    expect(await verify(['--consumer', name])).toMatchObject({
      code: 1,
      consumers: [{ counts: { earlier: 0, missing: 1 } }],
    })
    expect(await effectsAfter('verify', '--resend')).toEqual([1, 1, 1])
    expect(await effectsAfter('replay', '--to', name, '--since', since)).toEqual([1, 1, 1])
  },
)
