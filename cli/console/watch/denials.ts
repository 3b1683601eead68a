import type { AuthorisationRequest, Authoriser } from '../../../local/cloud/index.js'

/** A resource's name can have an ID in it, so there is no end to different denials. */
const MAX_DENIALS = 50

/**
 * Collects what an authoriser denies. A caller does not always report it: a handler may catch the error, and a rule
 * sends the event to its dead-letter queue.
 */
export class Denials {
  /** Decides as the given authoriser does. Pass it to the cloud. */
  readonly authoriser: Authoriser
  readonly #listeners = new Set<(denial: string) => void>()
  #denials: readonly string[] = []

  constructor(authoriser: Authoriser) {
    this.authoriser = {
      authorise: async (request) => {
        const decision = await authoriser.authorise(request)
        if (!decision.allowed) this.#add(describeDenial(request))
        return decision
      },
    }
  }

  /** Each denial once, oldest first. */
  get all(): readonly string[] {
    return this.#denials
  }

  /** The listener gets each new denial. Returns a function that removes it. */
  listen(listener: (denial: string) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** Call this after a deployment, which may have added the permissions. */
  clear(): void {
    this.#denials = []
  }

  #add(denial: string): void {
    if (this.#denials.includes(denial)) return
    this.#denials = [...this.#denials, denial].slice(-MAX_DENIALS)
    for (const listener of this.#listeners) listener(denial)
  }
}

/** A service without a role is named by the resource that it acts for, such as a rule. */
function describeDenial({ principal, action, resource, context }: AuthorisationRequest): string {
  const caller =
    'arn' in principal ? principal.arn : (context['aws:SourceArn'] ?? `The ${principal.kind} caller`)
  return `${caller} is not authorized to perform ${action} on ${resource}`
}
