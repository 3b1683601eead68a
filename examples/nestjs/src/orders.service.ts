import { Injectable } from '@nestjs/common'
import { Outbox, OutboxUnitOfWork } from 'serverless-outbox'
import { orderPlaced } from './events.js'
import { type Order, OrdersRepository } from './orders.repository.js'
import { PointsService } from './points.service.js'

@Injectable()
export class OrdersService {
  constructor(
    private readonly unit: OutboxUnitOfWork,
    private readonly outbox: Outbox,
    private readonly orders: OrdersRepository,
    private readonly points: PointsService,
  ) {}

  place(order: Order): Promise<void> {
    const { id, customerId, total, pointsSpent } = order
    return this.unit.run(
      async () => {
        if (pointsSpent > 0) await this.points.spend(customerId, pointsSpent)
        this.orders.add(order)
        this.outbox.enqueue(orderPlaced.create({ aggregateId: id, data: { customerId, total } }))
      },
      { attempts: 3 }, // the listener may change the same account meanwhile
    )
  }
}
