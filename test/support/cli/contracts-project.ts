import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { type CliResult, runCli } from './run-cli.js'

/** A repository that publishes contracts. */
export interface ContractsSetup {
  readonly folder: string
  /** Writes a module and returns its path. Each gets a new name, because Node loads a module only once. */
  readonly module: (source: string, extension?: string) => Promise<string>
  /** Writes a module that exports one version of an event, with a Zod schema. */
  readonly event: (type: string, version: number, schema: string) => Promise<string>
  /** Runs `outbox contracts <module> --out <folder>/contracts`. */
  readonly contracts: (module: string, ...options: readonly string[]) => Promise<CliResult>
  /** Reads the generated files, by name. */
  readonly files: () => Promise<Readonly<Record<string, string>>>
  readonly remove: () => Promise<void>
}

const ZOD = "import { z } from 'zod'\n"
const DEFINE = `import { defineEvent } from ${JSON.stringify(resolve('lib/event/define-event.ts'))}\n`

export async function setUpContracts(): Promise<ContractsSetup> {
  const folder = await mkdtemp(join(tmpdir(), 'contracts-'))
  await symlink(resolve('node_modules'), join(folder, 'node_modules'))
  await mkdir(join(folder, 'events'))
  const contracts = join(folder, 'contracts')
  let modules = 0
  const module = async (source: string, extension = 'ts'): Promise<string> => {
    const path = join(folder, 'events', `events-${++modules}.${extension}`)
    await writeFile(path, source)
    return path
  }
  return {
    folder,
    module,
    event: (type, version, schema) =>
      module(
        `${ZOD}${DEFINE}export const event = defineEvent('${type}', { version: ${version}, aggregateType: 'Order', schema: ${schema} })\n`,
      ),
    contracts: (path, ...options) => runCli(['contracts', path, '--out', contracts, ...options]),
    files: async () => {
      const names = await readdir(contracts).catch(() => [])
      const texts = await Promise.all(names.map((name) => readFile(join(contracts, name), 'utf8')))
      return Object.fromEntries(names.map((name, index) => [name, texts[index] ?? '']))
    },
    remove: () => rm(folder, { recursive: true, force: true }),
  }
}
