import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/**
 * Bundles an app's function as `NodejsFunction` does with the settings of docs/guide/07-deploy.md, which make CommonJS.
 * Returns the bundle's path.
 */
export async function guideBundle(entry: string, folder: string): Promise<string> {
  const outfile = join(folder, `${entry.replaceAll(/\W+/g, '-')}.cjs`)
  await build({
    absWorkingDir: ROOT,
    entryPoints: [entry],
    outfile,
    bundle: true,
    platform: 'node',
    target: 'node26',
    mainFields: ['module', 'main'],
    minify: true,
    logLevel: 'warning',
  })
  return outfile
}
