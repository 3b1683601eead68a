// Runs the app in a local cloud, sends it traffic, and counts its effects.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DynamoDB } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { afterAll, expect } from 'vitest'
import { DAY, MINUTE } from '../../../local/cloud/time/clock.js'
import { startEnforcedCloud } from '../../../local/test/support/enforced-cloud.js'
import type { ConsumerSpec, Request, Written } from './definitions.js'
import { CONFIRM, setUpVersions, type Version } from './set-up.js'

const TYPES = ['OrderPlaced', 'PaymentDue', 'CustomerRegistered']

/** What is deployed now. */
export let version: Version & { readonly reservations: ConsumerSpec } = {
  source: 'shop.orders',
  type: 'OrderNoted',
  reminder: 'PaymentDue',
  schemaVersion: 1,
  shipping: { name: 'Shipping', log: 'shipping', types: ['OrderPlaced', 'OrderNoted'], order: 'fromFirst' },
  others: [{ name: 'Mail', log: 'mail', types: TYPES }],
  reservations: { name: 'Reservations', log: 'reservations', types: TYPES, publishes: true },
}

const synth = await setUpVersions()
export const cloud = await startEnforcedCloud({ assembly: synth(version) })
export const documents = DynamoDBDocument.from(new DynamoDB(cloud.clientConfig))

afterAll(async () => {
  documents.destroy()
  await cloud.stop()
})

/** Every committed event, with its time and the test that wrote it. */
export const written: (Written & { readonly at: number; readonly test?: string })[] = []
/** The events that must have no effect, as `<consumer's log> <eventId>`, or only the ID for all consumers. */
export const dropped = new Set<string>()

/** @returns the ID of its first event */
export async function request(input: Request): Promise<string> {
  const result = await cloud.invoke('Shop/Orders', input)
  if (result.kind !== 'success') throw new Error(JSON.stringify(result))
  const events = result.payload as [Written, ...Written[]]
  const test = expect.getState().currentTestName
  written.push(...events.map((event) => ({ ...event, at: cloud.clock.now(), test })))
  return events[0].eventId
}

let order = 41
let isWriting = true
let product: string | undefined

/** Sets what the next orders buy. */
export function setProduct(name: string | undefined): void {
  product = name
}

/** Places an order, unless the writers are stopped. @param remindIn when its reminder falls due, in milliseconds */
export async function write(remindIn?: number, isPaid = true): Promise<void> {
  if (!isWriting) return
  order += 1
  const remindAt = remindIn === undefined ? undefined : cloud.clock.now() + remindIn
  await request({ order, remindAt, sale: product === undefined ? undefined : { product, isPaid } })
}

/** Reminders keep falling due while the writers are stopped. */
export async function stopWriters(): Promise<void> {
  for (const minutes of [2, 4, 6, 8]) await write(minutes * MINUTE)
  isWriting = false
}

export function startWriters(): void {
  isWriting = true
}

let lastDueAt = 0

/**
 * Leaves a retry and a dead letter with Mail and with Reservations. In three weeks, a reminder falls due in the shop's
 * table, and an answer in the stock service's.
 *
 * @returns the dead letter's event ID
 */
export async function leaveWorkWaiting(): Promise<string> {
  const now = cloud.clock.now()
  lastDueAt = now + 21 * DAY
  await write(21 * DAY)
  await request({ customer: `answer-${order}`, answerAt: lastDueAt })
  await request({ customer: `retry-${order}`, failsUntil: now + 2 * MINUTE })
  const dead = await request({ customer: `dead-${order}`, rejectedUntil: now + 10_000 })
  await cloud.clock.advance('15s')
  return dead
}

/** Skips until every scheduled event has been sent and handled. */
export function skipToLastReminder(): Promise<void> {
  return cloud.clock.skip(Math.max(0, lastDueAt - cloud.clock.now()) + 20 * MINUTE)
}

/** Makes a deployment ignore the stacks that this one depends on, as `cdk deploy --exclusively` does. */
function removeDependencies(assembly: string, stack: string): void {
  const path = join(assembly, 'manifest.json')
  const manifest = JSON.parse(readFileSync(path, 'utf8'))
  manifest.artifacts[stack].dependencies = [`${stack}.assets`]
  writeFileSync(path, JSON.stringify(manifest))
}

/**
 * After each change that affects delivery, an order's events go as far as they can before the next change.
 *
 * @param onlyStack deploys that stack alone
 */
export async function deploy(change: Partial<Version>, onlyStack?: string): Promise<void> {
  version = { ...version, ...change }
  const assembly = synth(version)
  if (onlyStack !== undefined) removeDependencies(assembly, onlyStack)
  await cloud.deploy(assembly, {
    stacks: onlyStack === undefined ? undefined : [onlyStack],
    onChange: async ({ type }) => {
      if (!/::(Rule|QueuePolicy|Function|EventSourceMapping)$/.test(type)) return
      await write()
      await cloud.quiet()
    },
  })
}

export function stockTableName(): string {
  return version.stockTable?.tableArn?.split('/')[1] ?? cloud.physicalId('Stock/Outbox/Table')
}

function eventsFor({ log, types, formerTypes = [], until = Number.POSITIVE_INFINITY }: ConsumerSpec) {
  return written.filter(
    ({ eventId, eventType, at }) =>
      [...types, ...formerTypes].includes(eventType) &&
      at < until &&
      !dropped.has(eventId) &&
      !dropped.has(`${log} ${eventId}`),
  )
}

/** The event IDs that a consumer has noted, by aggregate. */
async function readEffects({ log, publishes }: ConsumerSpec): Promise<Map<string, string[]>> {
  const { Items = [] } = await documents.query({
    TableName: publishes ? stockTableName() : cloud.physicalId('Shop/Shipments'),
    KeyConditionExpression: 'pk = :log',
    ExpressionAttributeValues: { ':log': log },
  })
  expect(Items, log).not.toEqual([])
  return new Map(Items.map(({ sk, seen }) => [sk, seen]))
}

/** Describes each aggregate whose events did not take effect once each. An ordered consumer must keep their order too. */
export async function findWrongEffects(consumer: ConsumerSpec, since = 0): Promise<string[]> {
  const effects = await readEffects(consumer)
  const events = eventsFor(consumer).filter(({ at }) => at >= since)
  const text = (ids: string[]) => String(consumer.order ? ids : ids.toSorted())
  return [...new Set([...effects.keys(), ...events.map(({ aggregateId }) => aggregateId)])].flatMap((id) => {
    const [own, seen] = [events.filter(({ aggregateId }) => aggregateId === id), effects.get(id) ?? []]
    if (text(seen) === text(own.map(({ eventId }) => eventId))) return []
    return `${consumer.name} has ${seen.length} effects for ${own.length} events of ${id}, from: ${own.at(-1)?.test}`
  })
}

/** Describes each event of the shop that did not get exactly one answer from the stock service. */
export async function findWrongAnswers(): Promise<string[]> {
  const answers = await readEffects(CONFIRM)
  return eventsFor(version.reservations).flatMap(({ eventId, aggregateId, test }) => {
    const count = answers.get(eventId)?.length ?? 0
    return count === 1 ? [] : `${aggregateId} has ${count} answers, from: ${test}`
  })
}
