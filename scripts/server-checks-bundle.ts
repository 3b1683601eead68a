import { build } from 'esbuild'

export interface ServerChecksBundle {
  readonly code: string
  /** The files that were bundled. */
  readonly inputs: readonly string[]
}

/**
 * The file that `outbox local --check-calls` loads into a server. It is CommonJS, because `--require` cannot load an ES
 * module on every Node that a command may start.
 */
export async function serverChecksBundle(root: string): Promise<ServerChecksBundle> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: ['local/cloud/services/lambda/runtime/mistakes/server-checks.ts'],
    bundle: true,
    write: false,
    metafile: true,
    platform: 'node',
    format: 'cjs',
    target: 'node26',
    logLevel: 'warning',
  })
  return { code: outputFiles.map(({ text }) => text).join(''), inputs: Object.keys(metafile.inputs) }
}
