// Tells the relay and the sweeper which sources they may send. An event of any other source would reach no consumer, so
// it becomes a dead letter. The guard covers only the listed sources, so other code can still use a consumed one.

import { Lazy, Stack } from 'aws-cdk-lib'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { ENVIRONMENT } from '../environment.js'
import { RESERVED_SOURCE } from '../limits.js'
import { consumedSources } from './consumer-registry.js'
import type { OperatedOutbox } from './interfaces.js'
import { LIST_MAX_BYTES, listBytes } from './sources.js'
import { checkAtSynth } from './synth/validation.js'

export function allowSources(outbox: OperatedOutbox, workers: readonly LambdaFunction[]): void {
  const stack = Stack.of(outbox)
  const [source = '', ...additional] = outbox.sources
  // No row can have a reserved source.
  const listUnlisted = (): string[] =>
    consumedSources(outbox).filter((one) => !outbox.sources.includes(one) && !RESERVED_SOURCE.test(one))
  const fits = (unlisted: readonly string[]): boolean =>
    listBytes([...additional, ...unlisted]) <= LIST_MAX_BYTES
  // Consumers can be added until the app is finished.
  const consumed = Lazy.uncachedString({
    produce: () => {
      const unlisted = listUnlisted()
      return fits(unlisted) ? stack.toJsonString(unlisted) : undefined
    },
  })
  for (const worker of workers) {
    worker.addEnvironment(ENVIRONMENT.source, source)
    if (additional.length > 0)
      worker.addEnvironment(ENVIRONMENT.additionalSources, stack.toJsonString(additional))
    worker.addEnvironment(ENVIRONMENT.consumedSources, consumed)
  }
  // This is not an error, because the app cannot shorten other services' sources.
  checkAtSynth(outbox, () => (fits(listUnlisted()) ? [] : [TOO_MANY_SOURCES]))
}

const TOO_MANY_SOURCES = {
  id: 'tooManySources',
  text: `\`additionalSources\` and the other sources of the consumers on this bus have over ${LIST_MAX_BYTES} bytes as JSON, which is too much for the relay's variables. So this outbox sends events of any source, and one with a misspelt source reaches nobody without an alarm. Use fewer or shorter sources, or acknowledge this warning and check with \`outbox verify\`.`,
}
