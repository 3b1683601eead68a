import { describe, expect, it } from 'vitest'
import { chaosCommand } from './command.js'
import { parseOptions } from './options.js'

describe('chaos options', () => {
  it('default to 500 events, 20 kills and a new seed each time', () => {
    const { seed, ...others } = parseOptions([])
    expect(others).toEqual({ events: 500, kills: 20, json: false })
    expect(parseOptions([]).seed).not.toBe(seed)
  })

  it('accept whole numbers up to their limits', () => {
    expect(parseOptions(['--events', '60', '--kills=0', '--seed', '4294967295', '--json'])).toEqual({
      events: 60,
      kills: 0,
      seed: 4_294_967_295,
      json: true,
    })
  })

  it('accept a bus and a part', () => {
    expect(parseOptions(['--bus', 'custom', '--only', 'handlers'])).toMatchObject({
      bus: 'custom',
      only: 'handlers',
    })
  })

  it.each([
    [['--bus', 'Custom'], 'Expected `--bus` to be classic or custom, got `Custom`'],
    [['--only', ''], 'Expected `--only` to be outbox, handlers, changes or losses, got ``'],
    [['--events', '9'], 'Expected `--events` to be a whole number from 10 to 20000, got `9`'],
    [['--events', ''], 'Expected `--events` to be a whole number from 10 to 20000, got ``'],
    [['--events', '1e3'], 'Expected `--events` to be a whole number from 10 to 20000, got `1e3`'],
    [['--kills', '-1'], 'Expected `--kills` to be a whole number from 0 to 1000, got `-1`'],
    [['--kills', '1.5'], 'Expected `--kills` to be a whole number from 0 to 1000, got `1.5`'],
    [['--seed=x'], 'Expected `--seed` to be a whole number from 0 to 4294967295, got `x`'],
    [['--seed'], "Option '--seed <value>' argument missing"],
    [['--event', '5'], "Unknown option '--event'"],
    [['500'], "Unexpected argument '500'. This command does not take positional arguments"],
  ])('reject %j with an error, the usage and exit code 2, before anything starts', async (args, line) => {
    const errors: string[] = []
    const code = await chaosCommand(
      args,
      { out: () => expect.unreachable(), error: (text) => errors.push(text) },
      { prepare: () => expect.unreachable() },
    )
    expect(code).toBe(2)
    expect(errors).toEqual([line, expect.stringMatching(/^usage: npm run chaos/)])
  })
})
