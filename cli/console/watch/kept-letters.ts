import type { RecordedCall } from '../../../local/cloud/index.js'
import type { AwsClients } from '../../commands/shared/aws/clients.js'
import { LetterBucket } from '../../commands/shared/consumers/letter-bucket.js'
import type { EventIds } from './event-ids.js'

const READ_OPERATION = /^(Get|Head|List)/

/** The dead letters that the keeper has moved to a consumer's bucket. It lists the bucket again only after a write. */
export class KeptLetters {
  readonly #clients: AwsClients
  readonly #ids: EventIds
  /** The ID of each letter's event, by the object's key. */
  #eventIds: ReadonlyMap<string, string | undefined> = new Map()
  #bucket: string | undefined
  #hasChanged = false

  constructor(clients: AwsClients, ids: EventIds) {
    this.#clients = clients
    this.#ids = ids
  }

  get count(): number {
    return this.#eventIds.size
  }

  get eventIds(): ReadonlySet<string | undefined> {
    return new Set(this.#eventIds.values())
  }

  /** @param bucket undefined if the function is not one of our consumers */
  follow(bucket: string | undefined): void {
    if (bucket === this.#bucket) return
    this.#bucket = bucket
    this.#hasChanged = true
  }

  /** Returns whether the call may have changed the bucket. */
  onCall({ operation, input: { Bucket } }: RecordedCall): boolean {
    const isWrite = Bucket !== undefined && Bucket === this.#bucket && !READ_OPERATION.test(operation)
    this.#hasChanged ||= isWrite
    return isWrite
  }

  /** @throws CliError, the SDK's error. The bucket is then listed again next time. */
  async refresh(): Promise<void> {
    if (!this.#hasChanged) return
    this.#hasChanged = false
    try {
      this.#eventIds = this.#bucket === undefined ? new Map() : await this.#read(this.#bucket)
    } catch (error) {
      this.#hasChanged = true
      throw error
    }
  }

  /** Reads each object only once. Its key is not enough, because the key of a bare event does not name the event. */
  async #read(name: string): Promise<Map<string, string | undefined>> {
    using bucket = new LetterBucket(this.#clients, name)
    const readEventId = async (key: string): Promise<string | undefined> => {
      const letter = await bucket.read(key)
      return letter && (this.#ids.inMessage(letter.body) ?? letter.messageId)
    }
    const eventIds = new Map<string, string | undefined>()
    for (const key of await bucket.keys())
      eventIds.set(key, this.#eventIds.get(key) ?? (await readEventId(key)))
    return eventIds
  }
}
