import { Injectable } from '@nestjs/common'
import { OutboxUnitOfWork } from 'serverless-outbox'

export interface Order {
  readonly id: string
  readonly customerId: string
  readonly total: number
  readonly pointsSpent: number
}

@Injectable()
export class OrdersRepository {
  constructor(private readonly unit: OutboxUnitOfWork) {}

  add(order: Order): void {
    this.unit.current().put({
      Item: { ...order, pk: `ORDER#${order.id}`, sk: 'ORDER' },
      ConditionExpression: 'attribute_not_exists(pk)',
    })
  }
}
