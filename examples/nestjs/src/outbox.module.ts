import { Module } from '@nestjs/common'
import { Outbox, OutboxUnitOfWork } from 'serverless-outbox'
import { requests } from './correlation.js'

@Module({
  providers: [
    {
      provide: Outbox,
      useFactory: () => Outbox.fromEnvironment({ requestContext: () => requests.getStore() }),
    },
    {
      provide: OutboxUnitOfWork,
      useFactory: (outbox: Outbox) => new OutboxUnitOfWork(outbox),
      inject: [Outbox],
    },
  ],
  exports: [Outbox, OutboxUnitOfWork],
})
export class OutboxModule {}
