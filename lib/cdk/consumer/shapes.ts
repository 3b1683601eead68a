// The construct's patterns look at `detail.metadata` and `detail.data`. An event with a `shape` has neither, so only its
// type can choose it. The same goes for a plain event, which was sent without an outbox.

import type { IConstruct } from 'constructs'
import { waits } from '../../consumer/setup/define-consumer.js'
import type { Warning } from '../synth/validation.js'
import type { OriginOptions, Selection } from './rule.js'

interface ShapedEvent {
  readonly sources: readonly string[]
  readonly type: unknown
  readonly aggregateType: unknown
}

interface OwnRule {
  readonly rule?: IConstruct
}

interface RuleOptions extends Selection, OriginOptions {
  readonly fifo: boolean
}

function shapedEvents({ sources, listedEvents }: Selection): ShapedEvent[] {
  return listedEvents
    .filter(({ shape }) => shape === 'flat' || shape === 'bare')
    .map(({ source, type, aggregateType }) => ({
      sources: source === undefined ? sources : [source],
      type,
      aggregateType,
    }))
}

export function validateShapes(props: OwnRule, settings: RuleOptions): string[] {
  const [event] = shapedEvents(settings)
  if (event === undefined || props.rule !== undefined) return []
  const { allEventsOf, filter, fifo, eventBus } = settings
  const refuse = (prop: string, field: string): string =>
    `Expected no ${prop} with the event \`${event.type}\`: it has a \`shape\`, so a rule finds no ${field} in it. ` +
    'Leave it out, or pass your own `queue` and `rule`.'
  return [
    ...(allEventsOf === undefined
      ? []
      : [
          refuse(
            waits(settings.order) ? "`order` other than 'report'" : '`allEventsOf`',
            '`detail.metadata.aggregateType`',
          ),
        ]),
    ...(filter === undefined ? [] : [refuse('`filter`', '`detail.metadata` or `detail.data`')]),
    ...(fifo && eventBus !== undefined
      ? [refuse('`fifo` on a classic bus', '`detail.metadata.aggregateId`')]
      : []),
  ]
}

/** `aggregateIdPath` lets a handler read plain events, but the construct's rule may keep them from arriving. */
export function plainEventWarnings({ rule }: OwnRule, settings: RuleOptions): Warning[] {
  const { listedEvents, filter, allEventsOf, fifo, eventBus } = settings
  const event = listedEvents.find(({ aggregateIdPath }) => aggregateIdPath !== undefined)
  if (event === undefined || rule !== undefined) return []
  const obstacles: readonly (readonly [boolean, string])[] = [
    [filter !== undefined, '`filter` finds no `detail.metadata` or `detail.data` in it'],
    [
      allEventsOf !== undefined,
      `${waits(settings.order) ? '`order`' : '`allEventsOf`'} finds no aggregate type in it`,
    ],
    // On a v2 bus, a bare event from an outbox has a message group.
    [
      fifo && event.shape !== 'bare',
      '`fifo` finds no message group for it, so it goes to the undelivered queue',
    ],
  ]
  const [, obstacle] = obstacles.find(([applies]) => applies) ?? []
  if (obstacle === undefined) return []
  const alternative = eventBus === undefined ? '' : ', or pass your own `queue` and `rule`'
  return [
    {
      id: 'missesPlainEvents',
      text: `This consumer does not get \`${event.type}\` if it is sent without an outbox: ${obstacle}. Leave that setting out${alternative}. If only outboxes send the event, acknowledge this warning.`,
    },
  ]
}

const shapedEventsOf = new WeakMap<IConstruct, readonly ShapedEvent[]>()

/** Synth only knows the definitions that a consumer lists. */
export function noteShapes(consumer: IConstruct, settings: Selection): void {
  shapedEventsOf.set(consumer, shapedEvents(settings))
}

export function missedShapeWarnings(consumers: readonly IConstruct[], settings: RuleOptions): Warning[] {
  const { sources, allEvents, allEventsOf, filter, fifo, eventBus } = settings
  const looksIntoDetail = filter !== undefined || (fifo && eventBus !== undefined)
  const missed = consumers
    .flatMap((consumer) => shapedEventsOf.get(consumer) ?? [])
    .filter((event) => event.sources.some((source) => sources.includes(source)))
    .find(
      ({ aggregateType }) =>
        (allEvents && looksIntoDetail) || (allEventsOf !== undefined && aggregateType === allEventsOf),
    )
  if (missed === undefined) return []
  return [
    {
      id: 'missesShapedEvents',
      text: waits(settings.order)
        ? `This consumer does not get \`${missed.type}\`: that event has a \`shape\`, so the rule of an ordered consumer finds no aggregate type in it. If it has an \`aggregateVersion\`, later events of its aggregate wait for it in vain. Set the definition's \`order\` to 'report', or pass your own \`queue\` and \`rule\`.`
        : `This consumer does not get \`${missed.type}\`: that event has a \`shape\`, so \`allEventsOf\`, \`filter\` and \`fifo\` find no fields in it. With \`fifo\`, it goes to the undelivered queue. List it in the \`events\` of a consumer without those, or pass your own \`queue\` and \`rule\`.`,
    },
  ]
}
