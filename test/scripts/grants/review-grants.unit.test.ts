import { describe, expect, it } from 'vitest'
import type { Grant } from '../../../local/cloud/index.js'
import { reviewGrants } from '../../../scripts/grants/review-grants.js'

const grant = (overrides: Partial<Grant> = {}): Grant => ({
  stackName: 'Orders',
  holder: 'Orders/Outbox/RelayRole',
  action: 'sqs:SendMessage',
  resource: 'Orders/Outbox/DeadLetterQueue',
  used: false,
  ...overrides,
})
const KEY = 'Outbox/RelayRole: sqs:SendMessage on Outbox/DeadLetterQueue'

describe('reviewGrants', () => {
  it('reports a grant once if several apps have it and none used it', () => {
    const other = grant({
      stackName: 'Shop',
      holder: 'Shop/Outbox/RelayRole',
      resource: 'Shop/Outbox/DeadLetterQueue',
    })
    expect(reviewGrants([grant(), other], {})).toEqual({ grants: 1, unjustified: [KEY], stale: [] })
  })

  it('counts a grant as used if any app used it', () => {
    expect(reviewGrants([grant({ used: true }), grant()], {})).toEqual({
      grants: 1,
      unjustified: [],
      stale: [],
    })
  })

  it('does not report an unused grant that has a justification', () => {
    expect(reviewGrants([grant()], { [KEY]: 'AWS asks for it' })).toMatchObject({
      unjustified: [],
      stale: [],
    })
  })

  it.each<[string, readonly Grant[]]>([
    ['is used', [grant({ used: true })]],
    ['no longer exists', []],
  ])('reports a justification as stale if its grant %s', (_, grants) => {
    expect(reviewGrants(grants, { [KEY]: 'AWS asks for it' }).stale).toEqual([KEY])
  })

  it("ignores grants that come from a test's own template or function", () => {
    const own = grant({ stackName: 'Shop', holder: 'Role' })
    const writer = grant({ stackName: 'Shop', holder: 'Shop/Writer/ServiceRole', action: 'dynamodb:PutItem' })
    expect(reviewGrants([own, writer], {}).grants).toBe(0)
  })

  it('names the principal of a grant in a resource policy', () => {
    const policy = grant({ holder: 'Orders/Shipping/Queue', principal: 'events.amazonaws.com' })
    expect(reviewGrants([policy], {}).unjustified).toEqual([
      'events.amazonaws.com by the policy of Shipping/Queue: sqs:SendMessage on Outbox/DeadLetterQueue',
    ])
  })
})
