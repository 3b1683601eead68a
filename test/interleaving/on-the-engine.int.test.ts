import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { EngineBackedTable } from './aws/engine-table.js'
import { runSimulations, type SimulationsOptions } from './run.js'

vi.mock('../../lib/store/random-suffix.js', async () => {
  const { seeded } = await import('./random.js')
  return { randomSuffix: seeded.suffix }
})
vi.mock('uuidv7', async (original) => {
  const { seeded } = await import('./random.js')
  const real = await original<typeof import('uuidv7')>()
  return { ...real, uuidv7: () => seeded.id(real.V7Generator) }
})

// These tests rely on three guarantees of DynamoDB: a write whose condition fails has no effect, a consistent read
// shows every acknowledged write, and a transaction is atomic. The engine's index does not lag, so the table fakes that
// by repeating old query results.
const engine = useDynamoDbEngine()

/** `npm run test:long` sets this, and runs for minutes instead of seconds. */
const LONG = process.env['OUTBOX_LONG_TESTS'] !== undefined
const SIZE = LONG
  ? { simulations: 40, steps: 400, longSteps: 12_000 }
  : { simulations: 4, steps: 250, longSteps: 600 }

if (LONG) vi.setConfig({ testTimeout: 3_600_000 })
beforeAll(() => {
  vi.useFakeTimers({ toFake: ['Date'] })
})
afterAll(() => {
  vi.useRealTimers()
})

const newTable: SimulationsOptions['newTable'] = async () => {
  const table = await engine.table()
  return (options) => new EngineBackedTable(table, options)
}

describe('the outbox under random faults and interleavings, on a DynamoDB engine', () => {
  it('keeps its delivery guarantees in several short simulations', async () => {
    const stepsTaken = await runSimulations({ simulations: SIZE.simulations, steps: SIZE.steps, newTable })
    expect(stepsTaken).toBeGreaterThan(500)
  })

  it('keeps its delivery guarantees in one long simulation', async () => {
    const stepsTaken = await runSimulations({ simulations: 1, steps: SIZE.longSteps, newTable })
    expect(stepsTaken).toBeGreaterThan(SIZE.longSteps / 2)
  })
})
