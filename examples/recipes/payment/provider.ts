// The two calls that the recipe needs from a payment provider. Replace them with calls of your provider's SDK.

import * as z from 'zod'

const { PAYMENT_URL, PAYMENT_API_KEY } = process.env
if (!PAYMENT_URL || !PAYMENT_API_KEY) throw new Error('Set PAYMENT_URL and PAYMENT_API_KEY on this function')

const headers = { Authorization: `Bearer ${PAYMENT_API_KEY}`, 'Content-Type': 'application/json' }
const charge = z.object({ id: z.string(), status: z.string() })
const DECLINED = ['failed', 'canceled', 'requires_payment_method']

export type Payment = { outcome: 'paid'; chargeId: string } | { outcome: 'declined' }

export async function createCharge(reference: string, customerId: string, cents: number): Promise<Payment> {
  const response = await fetch(`${PAYMENT_URL}/charges`, {
    method: 'POST',
    headers: { ...headers, 'Idempotency-Key': `charge-${reference}` },
    body: JSON.stringify({ reference, customerId, cents }),
    signal: AbortSignal.timeout(5_000),
  })
  if (response.status === 402) return { outcome: 'declined' }
  if (!response.ok) throw new Error(`Creating a charge failed with status ${response.status}`)
  return toPayment(charge.parse(await response.json()))
}

export async function findCharge(reference: string): Promise<Payment | undefined> {
  const response = await fetch(`${PAYMENT_URL}/charges?${new URLSearchParams({ reference })}`, {
    headers,
    signal: AbortSignal.timeout(5_000),
  })
  if (!response.ok) throw new Error(`Searching for a charge failed with status ${response.status}`)
  const charges = z.array(charge).parse(await response.json())
  const found = charges.find(({ status }) => !DECLINED.includes(status)) ?? charges[0]
  return found && toPayment(found)
}

function toPayment({ id, status }: z.infer<typeof charge>): Payment {
  if (status === 'succeeded') return { outcome: 'paid', chargeId: id }
  if (DECLINED.includes(status)) return { outcome: 'declined' }
  throw new Error(`The charge has not settled: its status is ${status}`)
}
