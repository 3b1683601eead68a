// A command exits with 1 if it was denied a read in the user's own app, because it must not report a success that it has
// not seen. The clients' middleware notes every denied read, so catching the error does not hide it. Two helpers change that:
//
// - `ignoreDenials` is for a read that only gives a hint, or whose answer another call gives too.
// - `trackDenials` names the part that a read is about. Its denials count only if `app-stacks.ts` finds that part in the app.
//
// Neither catches an error. To go on without the answer, catch it as usual.

import { AsyncLocalStorage } from 'node:async_hooks'
import { boundaryAdvice, deniedAction, deniedKey, isDenied } from './errors.js'
import { EXIT_CODE, type ExitCode, type Terminal } from './terminal.js'
import { printable } from './text.js'

/** Something that can be another app's: a stack, a rule or subscriber by its physical ID, or a consumer. */
export type AppPart =
  | { readonly stack: string }
  | { readonly routeId: string }
  | { readonly name: string; readonly queueArn: string }

type AppTest = (part: AppPart) => Promise<boolean>

interface Denial {
  readonly action: string
  readonly part?: AppPart
  /** What to do if no grant would help. */
  readonly advice?: string
}

interface Notes {
  readonly denials: Set<Denial>
  readonly part?: AppPart
}

const GRANTS = "`outbox.grantOnCall(role)` or each consumer's `grantOperate(role)`"
/** Our grants don't cover every key. */
const KEY_GRANT = '`key.grantDecrypt(role)`'

const notes: AsyncLocalStorage<Notes> = new AsyncLocalStorage()

/**
 * Does nothing outside `trackDenials`, or for an error that is no denial.
 * @param denial the middleware's error, or the action if AWS does not report its denial as an error
 */
export function noteDenial(denial: Error | string): void {
  const isError = typeof denial !== 'string'
  if (isError && (!isDenied(denial) || isInOtherAccount(denial))) return
  const action = isError ? (deniedAction(denial) ?? (deniedKey(denial) ? 'kms:Decrypt' : 'a read')) : denial
  const { denials, part } = notes.getStore() ?? {}
  denials?.add({ action, part, advice: isError ? boundaryAdvice(denial.message) : undefined })
}

/** Inside `read`, `describeDenials` sees only its own denials. They count for the caller too. */
export function trackDenials<Result>(read: () => Promise<Result>, part?: AppPart): Promise<Result> {
  return shareDenials(read, part)()
}

/** A denial still throws, but it does not fail the command by itself. */
export async function ignoreDenials<Result>(
  read: () => Result | Promise<Result>,
  isIgnored: boolean = true,
): Promise<Result> {
  return isIgnored ? notes.run({ denials: new Set() }, read) : read()
}

/** Caches a read by its input. Its denials count for each caller, because the first one may have wanted only a hint. */
export function onceEach<Input, Result>(
  read: (input: Input) => Promise<Result>,
  toKey: (input: Input) => unknown = (input) => input,
): (input: Input) => Promise<Result> {
  const reads = new Map<unknown, () => Promise<Result>>()
  return (input) => {
    const key = toKey(input)
    const shared = reads.get(key) ?? shareDenials(() => read(input))
    reads.set(key, shared)
    return shared()
  }
}

/** Starts the read. Each call of the result waits for it, and notes its denials for that caller. */
function shareDenials<Result>(read: () => Promise<Result>, part?: AppPart): () => Promise<Result> {
  const denials: Notes['denials'] = new Set()
  const answer = notes.run({ denials, part }, async () => read())
  return () =>
    answer.finally(() => {
      for (const denial of denials) notes.getStore()?.denials.add(denial)
    })
}

/** Fails a command that would succeed although it was denied a read in the app. */
export async function failAfterDenials(
  code: ExitCode,
  terminal: Pick<Terminal, 'error'>,
  isInApp: AppTest,
): Promise<ExitCode> {
  const denials = code === EXIT_CODE.done ? await describeDenials(isInApp) : undefined
  if (denials === undefined) return code
  terminal.error(printable(`${denials.what}: ${denials.fix}`))
  return EXIT_CODE.failed
}

/** Undefined unless a read in the app was denied so far. */
export async function describeDenials(
  isInApp: AppTest,
): Promise<{ readonly what: string; readonly fix: string } | undefined> {
  const found = new Map<string, Denial['advice']>()
  for (const { action, part, advice } of [...(notes.getStore()?.denials ?? [])])
    if (!found.has(action) && (part === undefined || (await ignoreDenials(() => isInApp(part)))))
      found.set(action, advice)
  if (found.size === 0) return undefined
  const actions = [...found.keys()].sort()
  const toDeploy = (action: string): string => `deploy ${action.startsWith('kms:') ? KEY_GRANT : GRANTS}`
  const fixes = new Set(actions.map((action) => found.get(action) ?? toDeploy(action)))
  return {
    what: `Not everything in this app was checked, because you lack permission for ${actions.join(', ')}`,
    fix: `${[...fixes].join(', and ')}; see docs/reference/permissions.md`,
  }
}

/** No grant of ours covers such a resource, for example a bus that another account shares. */
function isInOtherAccount({ message }: Error): boolean {
  const [caller, owner] = ['User', 'resource'].map(
    (label) => new RegExp(`${label}: "?arn:[^:]*:[^:]*:[^:]*:(\\d+):`).exec(message)?.[1],
  )
  return caller !== undefined && owner !== undefined && caller !== owner
}
