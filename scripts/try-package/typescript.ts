import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { copyIntoApp, newProject, npmInstall, runCommand, type Step, type Trial } from './trial.js'

/** How a CommonJS app compiles and runs its TypeScript. */
interface Compiler {
  readonly typescript: string
  readonly nodeTypes: string
  readonly options: Readonly<Record<string, unknown>>
  /** The values of `module` to compile with. The app runs with the first. */
  readonly modules: readonly string[]
  readonly runner: { readonly name: string; readonly version: string; readonly flags: readonly string[] }
}

/** The settings of the TypeScript template in `aws-cdk` 2.1149. */
export const CDK_INIT: Compiler = {
  typescript: '7.0.2',
  nodeTypes: '24.10.1',
  options: { target: 'es2022', lib: ['es2022'], skipLibCheck: true, isolatedModules: true, types: ['node'] },
  modules: ['nodenext'],
  runner: { name: 'tsx', version: '4.23.16', flags: [] },
}

/** An app from an earlier `cdk init`, with the oldest TypeScript that the package's types allow. */
export const OLDEST_TYPESCRIPT: Compiler = {
  typescript: '5.8.3',
  nodeTypes: '22.5.4',
  options: { target: 'es2020', lib: ['es2020', 'dom'] },
  modules: ['commonjs', 'nodenext'],
  // tsc checks the types, so ts-node need not do it again.
  runner: { name: 'ts-node', version: '10.9.2', flags: ['--prefer-ts-exts', '--transpile-only'] },
}

/** Compiles and runs a CommonJS app. */
export function tryCompiler({ typescript, nodeTypes, options, modules, runner }: Compiler): Step {
  return async (trial) => {
    // The project is nested in the first app, so that it can resolve the package and the CDK from there.
    const cwd = await newProject(join(trial.folder, `typescript-${typescript}`))
    const { name, version, flags } = runner
    await npmInstall(cwd, [`typescript@${typescript}`, `@types/node@${nodeTypes}`, `${name}@${version}`])
    const compilerOptions = {
      ...options,
      module: modules[0],
      strict: true,
      declaration: true,
      typeRoots: ['./node_modules/@types'],
    }
    await writeFile(join(cwd, 'tsconfig.json'), JSON.stringify({ compilerOptions }))
    for (const file of ['types.ts', 'service.ts', 'definition.ts'])
      await copyIntoApp({ ...trial, folder: cwd }, file)
    for (const module of modules)
      await runCommand(join(cwd, 'node_modules/.bin/tsc'), ['--noEmit', '--module', module], { cwd })
    await runCommand(join(cwd, 'node_modules/.bin', name), [...flags, 'types.ts'], { cwd })
    return `compiles with TypeScript ${typescript} as ${modules.join(' and ')}, and synthesises in ${name}`
  }
}

const RESOLUTIONS = [
  ['nodenext', 'nodenext'],
  ['esnext', 'bundler'],
] as const

/** Checks that an ESM app finds the types of each entry point, and shares them with its CommonJS files. */
export async function resolveTypes(trial: Trial): Promise<string> {
  const { folder, repository } = trial
  await writeFile(join(folder, 'required.cts'), "export type { Outbox } from 'serverless-outbox'\n")
  await writeFile(
    join(folder, 'mixed.ts'),
    "import { Outbox } from 'serverless-outbox'\nexport const outbox: import('./required.cjs').Outbox = Outbox.fromEnvironment()\n",
  )
  const files = [await copyIntoApp(trial, 'types.ts'), await copyIntoApp(trial, 'service.ts'), 'mixed.ts']
  for (const [module, moduleResolution] of RESOLUTIONS)
    await runCommand(
      join(repository, 'node_modules/.bin/tsc'),
      [
        ...['--noEmit', '--strict', '--skipLibCheck', '--target', 'es2022', '--types', ''],
        ...['--module', module, '--moduleResolution', moduleResolution, '--ignoreConfig', ...files],
      ],
      { cwd: folder },
    )
  return `resolve under ${RESOLUTIONS.map(([, resolution]) => resolution).join(' and ')}`
}
