import { expect, it } from 'vitest'
import { paid } from '../../../../../test/consumer/set-up.js'
import { letterId, letterOf } from '../../../../commands/shared/consumers/letter.js'

const copy = { ...paid('o-1', 2), 'detail-type': 'Packed' }

function setUpLetter(body: object, labels: Record<string, string> = {}) {
  const attributes = Object.fromEntries(
    Object.entries(labels).map(([name, StringValue]) => [name, { DataType: 'String', StringValue }]),
  )
  return letterOf({ messageId: 'm1', sentAt: copy.time, body: JSON.stringify(body), attributes })
}

it.each([
  ['could not read', {}, null],
  ['took for the original', { eventId: 'e1', eventType: 'OrderPaid', aggregateId: 'o-1' }, null],
  ['read as a plain event', { eventId: copy.id, eventType: 'Packed', aggregateId: 'p-1' }, 'p-1'],
])("a copied detail that the consumer %s is not the original's dead letter", (_, labels, aggregateId) => {
  const { shown, position } = setUpLetter(copy, labels)
  expect(letterId(shown)).toBe('m1')
  expect(shown).toMatchObject({ type: 'Packed', aggregateId })
  expect(position).toBeUndefined()
})

it("a plain event that the consumer could not read has its envelope's type", () => {
  expect(setUpLetter({ ...copy, detail: {} }).shown.type).toBe('Packed')
})
