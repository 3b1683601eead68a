/** Reserves a product in a transaction of its own. docs/unit-of-work.md#in-a-route shows this function. */
export type PostReservation = (request: {
  readonly userId: string
  readonly requestKey: string
  readonly productId: string
}) => Promise<string>
