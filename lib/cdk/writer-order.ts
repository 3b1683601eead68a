// A consumer misses the events that are published before it is ready for them, and an event is a dead letter if the relay
// does not know its source yet. So a writer's function is deployed after what the outbox and its consumers have in the
// same template.

import type { IGrantable } from 'aws-cdk-lib/aws-iam'
import type { IConstruct } from 'constructs'
import { consumersOf, type GrantingConsumer } from './consumer-registry.js'
import { functionOf, unqualified } from './function.js'
import type { OperatedOutbox } from './interfaces.js'
import { queuePolicyOf } from './synth/cdk-internals.js'
import { deployAfterAll } from './synth/deploy-after.js'

const writersOfOutbox = new WeakMap<OperatedOutbox, Set<IConstruct | undefined>>()

/** Does nothing unless the grantee is a function of this app, or an alias or version of one. */
export function deployWriterLast(grantee: IGrantable, outbox: OperatedOutbox): void {
  const writer = functionOf(grantee)
  const writers = writersOfOutbox.get(outbox) ?? new Set()
  if (writer === undefined || writers.has(writer)) return
  writersOfOutbox.set(outbox, writers.add(writer))
  deployAfterAll(writer, () => {
    const consumers = consumersOf(outbox)
    // Handlers that publish cannot all wait for each other, and synth does not know what each one publishes.
    const isHandler = consumers.some(({ handler }) => functionOf(handler) === writer)
    const awaited = consumers.filter(({ handler }) => !isHandler || !writers.has(functionOf(handler)))
    return [
      outbox.relayFunction,
      outbox.sweeperFunction,
      ...consumers.flatMap(({ routes, queue }) => [...routes, queuePolicyOf(queue)]),
      ...awaited.flatMap(handlerParts),
    ]
  })
}

/** New code behind an alias or a version only gets events once the alias or the mapping points to it. */
function handlerParts({ handler, mapping }: GrantingConsumer): (IConstruct | undefined)[] {
  return [functionOf(handler), ...(unqualified(handler) === handler ? [] : [handler, mapping])]
}
