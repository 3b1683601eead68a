import { OutboxError, type OutboxErrorDetails } from '../errors.js'

/**
 * A consumer cannot read an event because of its schema's transforms. The message has a path inside the data, so it
 * must not be logged. The advice is the part that can be.
 */
export class TransformError extends OutboxError {
  readonly #advice: string

  constructor(problem: string, advice: string, details: OutboxErrorDetails) {
    super('INVALID_EVENT', `${problem} ${advice}`, details)
    this.#advice = advice
  }

  get advice(): string {
    return this.#advice
  }
}

// Stack traces show the name of the class.
Object.defineProperty(TransformError, 'name', { value: 'OutboxError' })
