import { Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { EventEmitterModule } from '@nestjs/event-emitter'
import { createConsumer, Outbox } from 'serverless-outbox'
import { loyalty } from './events.js'
import { LoyaltyHandlers } from './loyalty.handlers.js'
import { PointsListener } from './points.listener.js'
import { ShopModule } from './shop.module.js'

@Module({ imports: [ShopModule, EventEmitterModule.forRoot()], providers: [LoyaltyHandlers, PointsListener] })
class ListenerModule {}

const app = await NestFactory.createApplicationContext(ListenerModule)
export const handler = createConsumer(loyalty, app.get(LoyaltyHandlers), { outbox: app.get(Outbox) })
