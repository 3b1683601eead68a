import { initTRPC } from '@trpc/server'
import { z } from 'zod'
import type { PostReservation } from './reservation.js'

export function createRouter(postReservation: PostReservation) {
  const t = initTRPC.context<{ userId: string }>().create()
  const router = t.router({
    reserve: t.procedure
      .input(z.object({ requestKey: z.string().min(1), productId: z.string() }))
      .mutation(({ ctx, input }) => postReservation({ ...input, userId: ctx.userId })),
  })
  return router
}
