import { Injectable } from '@nestjs/common'
import { EventEmitter2 } from '@nestjs/event-emitter'
import type { OrderPlaced } from './events.js'

@Injectable()
export class LoyaltyHandlers {
  constructor(private readonly emitter: EventEmitter2) {}

  async OrderPlaced(event: OrderPlaced): Promise<void> {
    const results = await this.emitter.emitAsync('order.placed', event)
    if (results.length === 0) throw new Error('order.placed has no listener')
  }
}
