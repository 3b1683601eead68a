import { Module } from '@nestjs/common'
import { AccountsRepository } from './accounts.repository.js'
import { OrdersRepository } from './orders.repository.js'
import { OrdersService } from './orders.service.js'
import { OutboxModule } from './outbox.module.js'
import { PointsService } from './points.service.js'

/** The use cases, which the server and the Lambda function share. */
@Module({
  imports: [OutboxModule],
  providers: [AccountsRepository, OrdersRepository, OrdersService, PointsService],
  exports: [OrdersService, PointsService],
})
export class ShopModule {}
