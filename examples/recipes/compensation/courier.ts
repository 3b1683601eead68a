// Replace these calls with your provider's.
import { PermanentError } from 'serverless-outbox'

const { COURIER_URL } = process.env
if (!COURIER_URL) throw new Error('Set COURIER_URL on this function')

export async function createBooking(orderId: string): Promise<void> {
  await callCourier('/bookings', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', 'Idempotency-Key': `booking-${orderId}` },
    body: JSON.stringify({ reference: orderId }),
  })
}

export async function findBookings(orderId: string): Promise<{ readonly id: string }[]> {
  return JSON.parse(await callCourier(`/bookings?reference=${encodeURIComponent(orderId)}`))
}

export async function deleteBooking(id: string): Promise<void> {
  await callCourier(`/bookings/${encodeURIComponent(id)}`, { method: 'DELETE' })
}

async function callCourier(path: string, request?: RequestInit): Promise<string> {
  // The timeout is well below the function's, so that the handler still has time to cancel the order.
  const response = await fetch(COURIER_URL + path, { ...request, signal: AbortSignal.timeout(5_000) })
  const body = await response.text()
  if (response.status === 422) throw new PermanentError('CourierRefused')
  if (!response.ok) throw new Error(`The courier responded with ${response.status}`)
  return body
}
