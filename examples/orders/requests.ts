import type { LambdaFunctionURLEvent, LambdaFunctionURLEventWithIAMAuthorizer } from 'aws-lambda'
import type { Idempotency } from 'serverless-outbox'
import * as z from 'zod'
import { HttpError } from './http-error.js'

/** The request schemas. Unknown fields are rejected with an error. */
export const placeInput = z.strictObject({
  /** The caller may choose the ID. If that order exists, the response is a 409. */
  orderId: z.uuid().optional(),
  customerId: z.string().min(1).max(100),
  currency: z.string().regex(/^[A-Z]{3}$/, 'must be three capital letters'),
  lines: z
    .array(
      z.strictObject({
        sku: z.string().min(1).max(100),
        quantity: z.int().positive().max(1_000_000),
        priceCents: z.int().nonnegative().max(1_000_000_000),
      }),
    )
    .min(1)
    .max(100),
})

export const payInput = z.strictObject({ paymentId: z.string().min(1).max(100) })

export const cancelInput = z.strictObject({ reason: z.string().min(1).max(1000) })

/**
 * The key includes the caller, so that one caller's `Idempotency-Key` can never return another's order. This shop has no
 * tenants, and an IAM user ID is unique. If your user IDs are only unique within a tenant, add the tenant.
 */
export function idempotencyOf(event: LambdaFunctionURLEvent): Idempotency | undefined {
  const key = event.headers['idempotency-key']
  if (!key) return undefined
  // Only the local cloud lets unsigned requests in.
  const { authorizer } = (event as LambdaFunctionURLEventWithIAMAuthorizer).requestContext
  return { key: [authorizer?.iam.userId ?? 'unsigned', key], input: [event.rawPath, event.body ?? ''] }
}

/** @throws HttpError 400 naming every field that is at fault */
export function parseBody<Schema extends z.ZodType>(
  schema: Schema,
  { body = '', isBase64Encoded }: Pick<LambdaFunctionURLEvent, 'body' | 'isBase64Encoded'>,
): z.output<Schema> {
  const text = isBase64Encoded ? Buffer.from(body, 'base64').toString('utf8') : body
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch {
    throw new HttpError(400, 'INVALID_JSON', 'The body must be a JSON object')
  }
  const result = schema.safeParse(json)
  if (result.success) return result.data
  const faults = result.error.issues.map(({ path, message }) => `${path.join('.') || 'body'}: ${message}`)
  throw new HttpError(400, 'INVALID_REQUEST', faults.join('; '))
}
