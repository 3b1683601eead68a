import { Logger, Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { correlate } from './correlation.js'
import { ShopController } from './shop.controller.js'
import { ShopModule } from './shop.module.js'

@Module({ imports: [ShopModule], controllers: [ShopController] })
class ServerModule {}

const app = await NestFactory.create(ServerModule)
app.use(correlate)
app.enableShutdownHooks()
// The load balancer reuses an idle connection for 60 seconds. If the server closes it first, a request can get a 502.
app.getHttpServer().keepAliveTimeout = 65_000
// The container's command passes 0.0.0.0. As a variable of the task, that would also apply under `outbox local --as`.
const host = process.argv[2] ?? '127.0.0.1'
await app.listen(process.env['PORT'] ?? 3000, host)
Logger.log(`Listening on ${await app.getUrl()}`)
