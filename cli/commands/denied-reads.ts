// A command exits with 1 if it was denied a read in the user's own app, because it must not report a success that it has
// not seen. The clients' middleware notes every denied read, so catching the error does not hide it. There are two ways out:
//
// - `ignoreDenials` and its short forms, for a read that only gives a hint, or whose answer another call gives too.
// - `trackDenials` names the part that a read is about. Its denials count only if `app-stacks.ts` finds that part in the app.

import { AsyncLocalStorage } from 'node:async_hooks'
import { deniedAction, deniedKey, isDenied } from './errors.js'
import { EXIT_CODE, type ExitCode, type Terminal } from './terminal.js'
import { printable } from './text.js'

/** Something that can be another app's: a stack, a rule or subscriber by its physical ID, or a consumer. */
export type AppPart =
  | { readonly stack: string }
  | { readonly routeId: string }
  | { readonly name: string; readonly queueArn: string }

type AppTest = (part: AppPart) => Promise<boolean>

interface Notes {
  readonly denials: Set<{ readonly action: string; readonly part?: AppPart }>
  readonly part?: AppPart
}

const GRANTS = "`outbox.grantOnCall(role)` or each consumer's `grantOperate(role)`"
/** Our grants don't cover every key. */
const KEY_GRANT = '`key.grantDecrypt(role)`'

const notes: AsyncLocalStorage<Notes> = new AsyncLocalStorage()

/** For the middleware. Does nothing for any other error. */
export function noteDenial(error: Error): void {
  if (isDenied(error) && !isInOtherAccount(error))
    noteDeniedAction(deniedAction(error) ?? (deniedKey(error) ? 'kms:Decrypt' : 'a read'))
}

/** For a denial that AWS does not report as an error. Does nothing outside `trackDenials`. */
export function noteDeniedAction(action: string): void {
  const { denials, part } = notes.getStore() ?? {}
  denials?.add({ action, part })
}

/** Inside `read`, `describeDenials` sees only its own denials. They count for the caller too. */
export function trackDenials<Result>(read: () => Promise<Result>, part?: AppPart): Promise<Result> {
  return shareDenials(read, part)()
}

/** Starts a read for a cache. Its denials count for each caller, because the first one may have wanted only a hint. */
export function shareDenials<Result>(read: () => Promise<Result>, part?: AppPart): () => Promise<Result> {
  const denials: Notes['denials'] = new Set()
  const answer = notes.run({ denials, part }, async () => read())
  return () =>
    answer.finally(() => {
      for (const denial of denials) notes.getStore()?.denials.add(denial)
    })
}

/** A denial still throws, but it does not fail the command by itself. */
export function ignoreDenials<Result>(read: () => Result, isIgnored: boolean = true): Result {
  return isIgnored ? notes.run({ denials: new Set() }, read) : read()
}

/** Undefined after a denial, which does not count. @throws any other error */
export function readIfAllowed<Result>(read: () => Promise<Result>): Promise<Result | undefined> {
  return ignoreDenials(async () => read()).catch(goOnIfDenied)
}

/** Undefined after any error. A denial does not count. */
export function readHint<Result>(read: () => Promise<Result>): Promise<Result | undefined> {
  return ignoreDenials(async () => read()).catch(() => undefined)
}

/** The denial still counts. @throws any other error */
export function goOnIfDenied(error: unknown): undefined {
  if (!isDenied(error)) throw error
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
  const found = new Set<string>()
  for (const { action, part } of [...(notes.getStore()?.denials ?? [])])
    if (!found.has(action) && (part === undefined || (await ignoreDenials(() => isInApp(part)))))
      found.add(action)
  if (found.size === 0) return undefined
  const actions = [...found].sort()
  const fixes = new Set(actions.map((action) => (action.startsWith('kms:') ? KEY_GRANT : GRANTS)))
  return {
    what: `Not everything in this app was checked, because you lack permission for ${actions.join(', ')}`,
    fix: `deploy ${[...fixes].join(', and ')}; see docs/reference/permissions.md`,
  }
}

/** No grant of ours covers such a resource, for example a bus that another account shares. */
function isInOtherAccount({ message }: Error): boolean {
  const [caller, owner] = ['User', 'resource'].map(
    (label) => new RegExp(`${label}: "?arn:[^:]*:[^:]*:[^:]*:(\\d+):`).exec(message)?.[1],
  )
  return caller !== undefined && owner !== undefined && caller !== owner
}
