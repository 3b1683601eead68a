import { build } from 'esbuild'

/**
 * The file that `outbox local --check-calls` loads into a server. It is CommonJS, because `--require` cannot load an ES
 * module on every Node that a command may start.
 */
export async function serverChecksBundle(root: string): Promise<string> {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: ['local/cloud/services/lambda/runtime/mistakes/server-checks.ts'],
    bundle: true,
    write: false,
    platform: 'node',
    format: 'cjs',
    target: 'node20',
    logLevel: 'warning',
  })
  return outputFiles.map(({ text }) => text).join('')
}
