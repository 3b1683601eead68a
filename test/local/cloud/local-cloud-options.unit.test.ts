import { describe, expect, it } from 'vitest'
import type { LocalCloudOptions } from '../../../local/cloud/index.js'
import { assertOptions } from '../../../local/cloud/local-cloud-options.js'
import { streamSettings } from '../../../local/cloud/streams/stream-options.js'
import { milliseconds } from '../../../local/cloud/time/clock.js'

const untyped = <T>(value: unknown): T => value as T

describe('assertOptions', () => {
  it.each([
    [{ seed: 'abc' }, '`seed` to be a whole number'],
    [{ seed: Number.NaN }, '`seed` to be a whole number'],
    [{ seed: 1.5 }, '`seed` to be a whole number'],
    [{ region: 'nowhere!' }, '`region` to be a Region such as eu-west-1'],
    [{ region: '' }, '`region` to be a Region such as eu-west-1'],
    [{ authoriser: {} }, '`authoriser` to be an object with a function `authorise`'],
    [{ assembly: 5 }, '`assembly` to be the path of a folder'],
    [{ stacks: 'Shop' }, '`stacks` to be a list of stack names'],
    [{ log: true }, '`log` to be a function'],
    [{ assemblies: 'cdk.out' }, '`options` has no member `assemblies`'],
    [null, '`options` to be an object'],
  ])('rejects %j', (options, message) => {
    expect(() => assertOptions(untyped<LocalCloudOptions>(options))).toThrow(message)
  })

  it.each([
    [{ shard: 2 }, '`streams` has no member `shard`'],
    [{ shuffle: 'no' }, '`streams.shuffle` to be true or false'],
    [{ delayedTransactions: '0.5' }, '`streams.delayedTransactions` to be a number'],
    [{ redelivery: true }, '`streams.redelivery` to be a number'],
    ['x', '`streams` to be an object'],
  ])('rejects the stream options %j', (options, message) => {
    expect(() => streamSettings(untyped(options))).toThrow(message)
  })
})

describe('a duration', () => {
  it.each(['1h foo', '1h30', '', 'soon', [1], undefined])('rejects %j', (duration) => {
    expect(() => milliseconds(untyped(duration))).toThrow('to be milliseconds or text such as 90s, 2h or 1d')
  })

  it.each([
    ['90s', 90_000],
    ['1d 12h', 129_600_000],
    ['1h30m', 5_400_000],
    ['1.5h', 5_400_000],
    [5, 5],
  ])('reads %j as %i milliseconds', (duration, expected) => {
    expect(milliseconds(duration)).toBe(expected)
  })
})
