import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { contractsOf } from '../../contracts/definitions.js'
import { definition } from './set-up.js'

const text = z.object({ a: z.string() })
const number = z.object({ a: z.number() })

describe('contractsOf', () => {
  it('returns one contract per type and version, sorted', () => {
    const contracts = contractsOf([
      definition('B', text),
      definition('A', text, 2),
      definition('A', number),
      definition('B', text),
    ])
    expect(contracts.map(({ type, version }) => `${type} v${version}`)).toEqual(['A v1', 'A v2', 'B v1'])
  })

  it('refuses two definitions that contradict each other', () => {
    expect(() => contractsOf([definition('A', text, 2), definition('A', number, 2)])).toThrow(
      'Expected one definition of event `A` v2, got two with different schemas: raise the `version` of the newer one',
    )
  })

  it.each([
    ['OrderPlaced', 'OrderPlaced', 'OrderPlaced'],
    ['order.placed', 'order.placed', 'OrderPlaced'],
    ['Order Placed/v2b', 'Order-Placed-v2b', 'OrderPlacedV2B'],
    ['../etc', 'etc', 'Etc'],
    ['2nd café', '2nd-cafe', 'NdCafe'],
  ])('names the files and types of %s', (eventType, file, type) => {
    expect(contractsOf([definition(eventType, text)])[0]?.names).toEqual({ file, type })
  })

  it('refuses names that two events would share', () => {
    const refusal = 'would both generate'
    expect(() => contractsOf([definition('orderPaid', text), definition('OrderPaid', text)])).toThrow(refusal)
    expect(() => contractsOf([definition('Order', text), definition('OrderData', text)])).toThrow(
      'Events `Order` and `OrderData` would both generate `OrderData`',
    )
    expect(() => contractsOf([definition('Заказ', text)])).toThrow(
      'Expected the type of event `Заказ` to contain a letter from A to Z',
    )
  })
})
