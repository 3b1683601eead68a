import express, { type Express, type Request } from 'express'
import type { PostReservation } from './reservation.js'

/** @param userIdOf your own authentication */
export function createApp(postReservation: PostReservation, userIdOf: (request: Request) => string): Express {
  const app = express()
  app.post('/reservations/:id', async (request, response) => {
    const requestKey = request.get('Idempotency-Key')
    if (!requestKey) return response.status(400).json({ error: 'Send an Idempotency-Key header' })
    const result = await postReservation({
      userId: userIdOf(request),
      requestKey,
      productId: request.params.id,
    })
    return response.json({ result })
  })
  return app
}
