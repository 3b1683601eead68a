import { AsyncLocalStorage } from 'node:async_hooks'

const used = new Set<AsyncLocalStorage<unknown>>()

AsyncLocalStorage.prototype.run = new Proxy(AsyncLocalStorage.prototype.run, {
  apply(run, storage: AsyncLocalStorage<unknown>, args) {
    used.add(storage)
    return Reflect.apply(run, storage, args)
  },
})

/** Before Node 24, each storage that has ever run slows down every promise of the process. Its next run enables it again. */
export function disableAsyncStorages(): void {
  for (const storage of used) storage.disable()
  used.clear()
}
