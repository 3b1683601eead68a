// Runs one task on dead letters in memory, and prints what it took: `run-task <task> <place> <count>`.
import { S3Client } from '@aws-sdk/client-s3'
import { SQSClient } from '@aws-sdk/client-sqs'
import { listLetters } from '../../cli/commands/list/list-letters.js'
import { UNATTENDED } from '../../cli/commands/operation.js'
import { redriveLetters } from '../../cli/commands/redrive/redrive-letters.js'
import { awsClients } from '../../cli/commands/shared/aws/clients.js'
import { DeadLetters } from '../../cli/commands/shared/consumers/dead-letters.js'
import { readLetter } from '../../cli/commands/show/show-letter.js'
import { DeadLetterBucket } from '../../lib/dead-letter/dead-letter-bucket.js'
import { Keeper } from '../../lib/dead-letter/keeper.js'
import type { TelemetrySink } from '../../lib/telemetry/sink.js'
import { systemClock } from '../../lib/util/clock.js'
import { peakMegabytes } from '../shared/peak-memory.js'
import { eventIdOf, MemoryLetters } from './memory-letters.js'

export type Task = 'list' | 'show' | 'history' | 'redrive' | 'keeper'
export type Place = 'bucket' | 'queue'

export interface Measured {
  readonly calls: number
  readonly downloads: number
  readonly peakMegabytes: number
}

const BODY_BYTES = 10_000

const [task, place, countText] = process.argv.slice(2) as [Task, Place, string]
const count = Number(countText)
const letters = new MemoryLetters(place === 'queue' ? count : 0, place === 'bucket' ? count : 0, BODY_BYTES)
for (const { prototype } of [S3Client, SQSClient]) Object.assign(prototype, { send: letters.send })

const clients = { ...awsClients({ region: 'us-east-1' }), caller: async (): Promise<string> => 'operator' }
// The table only gets the record of a redrive, whose calls are not counted.
Object.assign(clients.documents, { send: async () => ({}) })
const consumer = {
  name: 'Mail',
  queueUrl: 'live',
  deadLetterQueueUrl: 'dead',
  isFifo: false,
  mappingState: 'Enabled',
  bucket: 'kept',
  giveUpSeconds: 86_400,
}
const outbox = {
  name: 'Shop',
  tableName: 'shop',
  keys: { partitionKey: 'pk' },
  ttlAttribute: 'ttl',
  environment: {},
}
const source = new DeadLetters(clients, consumer, {}, systemClock)
/** The letter that is hardest to reach. */
const last = count - 1

/** Each says whether it has found what it should. */
const TASKS: Readonly<Record<Task, () => Promise<boolean>>> = {
  list: async () =>
    (await listLetters(source, { status: 'dead', limit: 20 }).select(UNATTENDED)).listed.length === 20,
  show: async () => (await readLetter(source, eventIdOf(last), {})).body.includes(eventIdOf(last)),
  history: async () => {
    const survey = await source.survey({
      filters: { aggregate: { aggregateType: 'Order', aggregateId: String(last) } },
    })
    return survey.letters.some(({ shown }) => shown.eventId === eventIdOf(last))
  },
  redrive: async () => {
    const { select, apply } = redriveLetters(source, outbox, [eventIdOf(last)], { rate: 50 })
    return (await apply(await select(UNATTENDED), UNATTENDED)).removal?.removed.size === 1
  },
  keeper: async () => {
    const bucket = new DeadLetterBucket({ client: new S3Client({}), bucketName: 'kept', bucketOwner: '1' })
    const telemetry = { count: () => undefined } as unknown as TelemetrySink
    const keeper = new Keeper({
      client: clients.sqs,
      queueUrl: 'dead',
      bucket,
      clock: systemClock,
      telemetry,
    })
    await keeper.run({ getRemainingTimeInMillis: () => 300_000 })
    return true
  },
}

if (!(await TASKS[task]())) throw new Error(`The task ${task} did not find its letters`)
const { calls, downloads } = letters
const measured: Measured = { calls, downloads, peakMegabytes: peakMegabytes() }
console.log(JSON.stringify(measured))
