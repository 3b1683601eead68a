import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { expectPaced, setUp, TWO_A_MINUTE } from './set-up.js'

const consumers = {
  Fifo: { fifo: true },
  Repeatable: { effects: 'repeatable' },
  Full: { compact: false },
  Own: { hasOwnQueue: true, giveUpAfter: Duration.hours(1) },
  Far: { isInTeam: true },
} as const
const { provider, publish, untilSent } = await setUp({ limit: TWO_A_MINUTE, consumers })

it('shares one limit between FIFO, repeatable, non-compact, an own queue and another stack', async () => {
  const ids: string[] = []
  // A transaction for each mail gives the FIFO group its order.
  for (const _ of [1, 2, 3])
    for (const name of Object.keys(consumers))
      ids.push(...(await publish(name, 1, name === 'Fifo' ? 'one' : undefined)))
  await untilSent(ids.length, 30)

  expect(provider.sent.toSorted()).toEqual(ids.toSorted())
  expect(provider.errors).toEqual([])
  expectPaced(provider.calls, 30_000)
  const inFifo = (all: readonly string[]): string[] => all.filter((id) => id.startsWith('Fifo'))
  expect(inFifo(provider.sent)).toEqual(inFifo(ids))
})
