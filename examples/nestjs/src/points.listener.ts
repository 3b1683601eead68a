import { Injectable, Logger } from '@nestjs/common'
import { OnEvent } from '@nestjs/event-emitter'
import type { OrderPlaced } from './events.js'
import { PointsService } from './points.service.js'

@Injectable()
export class PointsListener {
  constructor(private readonly points: PointsService) {}

  @OnEvent('order.placed', { suppressErrors: false })
  async awardPoints({ data, correlationId }: OrderPlaced): Promise<void> {
    Logger.log(`Awarding points for request ${correlationId}`)
    await this.points.award(data.customerId, data.total)
  }
}
