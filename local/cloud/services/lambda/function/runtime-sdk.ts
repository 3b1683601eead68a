import { type Dirent, readdirSync, readFileSync } from 'node:fs'
import Module, { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { RuntimeSdk } from '../runtime/runtime-message.js'

/** An import of an SDK package, whose name is the first group, or an `import()` of a name that is computed. */
const SDK_IMPORT = /\b(?:from|import)[\s(]*["']@aws-sdk\/([\w-]+)|(?<![\w$.])import\(\s*[^\s"')]/g

/** Stands in for the AWS SDK that Lambda's runtime includes. It may read the function's code, so keep the result. */
export function findRuntimeSdk(taskRoot: string): RuntimeSdk {
  // The project's SDK comes first. The local cloud has the clients of the services that it emulates.
  const folders = [process.cwd(), fileURLToPath(new URL('.', import.meta.url))]
  // Before Node 22.15, a hook for `import` starts one more thread. So only a function that may need the hook gets it.
  return { folders, hooksImport: 'registerHooks' in Module || mayImportFrom(folders, taskRoot) }
}

/** Whether the function may import an SDK package that Node finds from `folders`, but not from `taskRoot`. */
function mayImportFrom(folders: readonly string[], taskRoot: string): boolean {
  const found = sdkPackagesFrom(taskRoot)
  const missing = folders.flatMap(sdkPackagesFrom).filter((name) => !found.includes(name))
  return missing.length > 0 && mayImport(missing, taskRoot)
}

function sdkPackagesFrom(folder: string): string[] {
  const paths = createRequire(join(folder, 'index.js')).resolve.paths('@aws-sdk/core') ?? []
  return paths.flatMap((path) => entriesOf(join(path, '@aws-sdk'))).map(({ name }) => name)
}

/** It follows no links, because they can form a circle. */
function mayImport(packages: readonly string[], folder: string): boolean {
  return entriesOf(folder).some((entry) => {
    const path = join(folder, entry.name)
    if (entry.isDirectory()) return mayImport(packages, path)
    if (!entry.isFile() || !/\.[cm]?js$/.test(entry.name)) return false
    const imports = [...readFileSync(path, 'latin1').matchAll(SDK_IMPORT)]
    return imports.some(([, name]) => name === undefined || packages.includes(name))
  })
}

/** Returns no entries for a folder that is missing or cannot be read. */
function entriesOf(folder: string): Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true })
  } catch {
    return []
  }
}
