import { expect, it } from 'vitest'
import { parseNamedStacks, unfoundStacks } from '../../../../commands/shared/deployment/named-stacks.js'

const outbox = { stack: 'Shop', environment: { OUTBOX_CONSUMER_STACKS: 'Mail,+2' } }

it('does not take the count for a name', () => {
  expect(parseNamedStacks(outbox)).toEqual({ names: ['Mail'], unnamed: 2 })
})

it.each([
  [['Shop', 'Mail'], 2],
  [['Shop', 'Shop-Inner', 'Mail', 'Team', 'Team-Inner'], 1],
  [['Shop', 'Team', 'View'], 0],
])('counts the unnamed stacks that are left after reading %j', (names, left) => {
  const histories = names.map((name) => ({ name })) as never
  const isWithin = (stack: string, outer: string) => stack.startsWith(outer)
  expect(unfoundStacks(outbox, { histories, isWithin })).toBe(left)
})
