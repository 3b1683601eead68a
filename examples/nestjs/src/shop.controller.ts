import { BadRequestException, Body, ConflictException, Controller, Get, Param, Post } from '@nestjs/common'
import { isOutboxError } from 'serverless-outbox'
import * as z from 'zod'
import { OrdersService } from './orders.service.js'
import { PointsService } from './points.service.js'

const idSchema = z.string().regex(/^[\w-]{1,64}$/)
const customerSchema = z.object({ customerId: idSchema })
const orderSchema = customerSchema.extend({
  id: idSchema,
  total: z.int().positive().max(1_000_000),
  pointsSpent: z.int().nonnegative().default(0),
})

@Controller()
export class ShopController {
  constructor(
    private readonly orders: OrdersService,
    private readonly points: PointsService,
  ) {}

  @Post('orders')
  async placeOrder(@Body() body: unknown): Promise<{ id: string }> {
    const order = parse(orderSchema, body)
    try {
      await this.orders.place(order)
    } catch (error) {
      // Conditions are checked at the commit, so only the caller of the outermost `run` can catch this.
      if (isOutboxError(error, 'CONDITION_FAILED'))
        throw new ConflictException('An order with this id exists')
      throw error
    }
    return { id: order.id }
  }

  @Get('customers/:customerId')
  async showCustomer(@Param() params: unknown): Promise<{ points: number }> {
    return { points: await this.points.count(parse(customerSchema, params).customerId) }
  }

  @Get('health')
  checkHealth(): string {
    return 'ok'
  }
}

function parse<Value>(schema: z.ZodType<Value>, input: unknown): Value {
  const result = schema.safeParse(input)
  if (!result.success) throw new BadRequestException(z.prettifyError(result.error))
  return result.data
}
