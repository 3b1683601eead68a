import { setImmediate } from 'node:timers/promises'
import type { EngineTable } from '../support/dynamodb-engine.js'

const LOST_SHARE = 0.15

/**
 * Sends the client's calls one at a time, in a random order, and loses some responses to transactions. The same random
 * numbers give the same order, whatever the machine's speed. The client retries a lost response once, without a wait.
 */
export function shuffleCalls({ client, loseNextAnswer }: EngineTable, random: () => number): void {
  const waiting: (() => Promise<void>)[] = []
  let isSending = false

  async function sendAll(): Promise<void> {
    isSending = true
    while (waiting.length > 0) {
      // Every caller gets as far as its next call before one is chosen.
      await setImmediate()
      await waiting.splice(Math.floor(random() * waiting.length), 1)[0]?.()
    }
    isSending = false
  }

  client.middlewareStack.add(
    (next, { commandName }) =>
      (args) =>
        new Promise((resolve, reject) => {
          waiting.push(() => {
            if (commandName === 'TransactWriteItemsCommand' && random() < LOST_SHARE) loseNextAnswer()
            return next(args).then(resolve, reject)
          })
          if (!isSending) void sendAll()
        }),
    { step: 'deserialize', priority: 'high' },
  )
  client.config.retryStrategy = async () => ({
    retry: (next, args) =>
      next(args).catch((error) => (error.code === 'ECONNRESET' ? next(args) : Promise.reject(error))),
  })
}
