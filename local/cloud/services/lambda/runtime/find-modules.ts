import { realpathSync } from 'node:fs'
import Module, { isBuiltin, type ResolveHookSync, registerHooks } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { RuntimeSettings } from './runtime-message.js'

/** The folders as file URLs that end in a slash. */
interface Places {
  /** Absent if the function only needs help to find the AWS SDK. */
  readonly layered?: {
    readonly task: string
    readonly opt: string
    /** From here Node finds both `nodejs/node26/node_modules` and `nodejs/node_modules`. */
    readonly packages: string
  }
  readonly sdk: readonly string[]
}

/** One try at resolving a module. */
interface Attempt {
  readonly specifier: string
  /** Resolve as if this URL had asked. @default - the module that did */
  readonly from?: string
  /** Accept only a file below this URL. */
  readonly within?: string
}

/**
 * Where to look for a module, in Lambda's order: the function's own packages, its layers, and the runtime's AWS SDK. The
 * project's `node_modules` comes after the layers, although Node would find it first. If the list is empty or every
 * attempt fails, Node resolves the module as usual.
 * https://docs.aws.amazon.com/lambda/latest/dg/nodejs-layers.html
 */
function attemptsFor(specifier: string, parent: string, { layered, sdk }: Places): Attempt[] {
  const inSdk = specifier.startsWith('@aws-sdk/')
    ? [{ specifier }, ...sdk.map((from) => ({ specifier, from }))]
    : []
  if (layered === undefined) return inSdk
  const { task, opt, packages } = layered
  const inOpt = /^(?:file:\/\/)?\/opt\/(.*)/.exec(specifier)
  if (inOpt !== null) return [{ specifier: opt + inOpt[1] }]
  const home = [task, opt].find((folder) => parent.startsWith(folder))
  if (home === undefined || /^([./\\#]|\w+:)/.test(specifier)) return inSdk
  return [{ specifier, within: home }, { specifier, from: packages, within: opt }, ...inSdk]
}

/** Lets `require` and `import` find the function's layers and the AWS SDK. */
export function findModulesAsLambdaDoes({
  taskRoot,
  optRoot,
  nodeVersion,
  sdkFolders,
}: RuntimeSettings): void {
  const urlOf = (folder: string): string => pathToFileURL(join(folder, '/')).href
  const places: Places = {
    layered:
      optRoot === undefined
        ? undefined
        : {
            task: urlOf(realpathSync(taskRoot)),
            opt: urlOf(optRoot),
            packages: urlOf(join(optRoot, 'nodejs', `node${nodeVersion}`)),
          },
    sdk: sdkFolders.map(urlOf),
  }
  hookRequire(places)
  // `import` ignores `NODE_PATH`, so only a hook can redirect it.
  registerHooks({ resolve: importHook(places) })
}

function hookRequire(places: Places): void {
  const resolve = Reflect.get(Module, '_resolveFilename')
  const hooked = (request: string, parent: Module | undefined, isMain: boolean, options: unknown): string => {
    const parentUrl = places.layered && parent?.filename ? pathToFileURL(parent.filename).href : ''
    for (const { specifier, from, within = '' } of isBuiltin(request)
      ? []
      : attemptsFor(request, parentUrl, places)) {
      try {
        const wanted = specifier.startsWith('file:') ? fileURLToPath(specifier) : specifier
        const paths = from === undefined ? options : { paths: [fileURLToPath(from)] }
        const file: string = resolve.call(Module, wanted, parent, isMain, paths)
        if (pathToFileURL(file).href.startsWith(within)) return file
      } catch {
        // Try the next place.
      }
    }
    return resolve.call(Module, request, parent, isMain, options)
  }
  Reflect.set(Module, '_resolveFilename', hooked)
}

function importHook(places: Places): ResolveHookSync {
  return (request, context, next) => {
    const { parentURL, conditions } = context
    // Node also calls this hook for `require`, but then ignores a changed `parentURL`.
    if (![...conditions].includes('import')) return next(request, context)
    for (const { specifier, from = parentURL, within = '' } of attemptsFor(
      request,
      parentURL ?? '',
      places,
    )) {
      try {
        const found = next(specifier, { ...context, parentURL: from })
        if (found.url.startsWith(within)) return found
      } catch {
        // Try the next place.
      }
    }
    return next(request, { ...context, parentURL })
  }
}
