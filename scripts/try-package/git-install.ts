import { existsSync } from 'node:fs'
import { cp, readFile, writeFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { NOTICES_FILE } from '../third-party-notices.js'
import { engineReplacements } from './engines.js'
import { PEERS, TOOLS } from './install.js'
import {
  copyIntoApp,
  newProject,
  npmInstall,
  runCommand,
  type Step,
  type Trial,
  testedVersion,
} from './trial.js'
import { runLocalCloud } from './use.js'

interface Manager {
  readonly command: string
  /** The package that provides the command. npm comes with Node. */
  readonly from?: string
  /** The arguments that run a package's command in a project. */
  readonly exec: readonly string[]
  /** The settings that it needs before it builds a git dependency, by file name. */
  readonly settings: (url: string, commit: string) => Readonly<Record<string, string>>
}

const MANAGERS: Readonly<Record<'npm' | 'pnpm' | 'yarn', Manager>> = {
  npm: { command: 'npm', exec: ['exec', '--no', '--'], settings: () => ({ '.npmrc': 'allow-git=root\n' }) },
  pnpm: {
    command: 'pnpm',
    from: 'pnpm@12.31.0',
    exec: ['exec'],
    settings: (url, commit) => ({
      'pnpm-workspace.yaml': `allowBuilds:\n  'serverless-outbox@${url}#${commit}': true\n`,
    }),
  },
  yarn: {
    command: 'yarn',
    from: '@yarnpkg/cli-dist@4.19.0',
    exec: [],
    settings: (url) => ({ '.yarnrc.yml': `approvedGitRepositories: ['${url.replace('git+', '')}']\n` }),
  },
}

interface Project {
  readonly cwd: string
  readonly env: Readonly<Record<string, string>>
}

/** An empty project, with the package manager on its PATH and pointed at the registry that npm uses. */
async function projectFor({ command, from }: Manager, folder: string, trial: Trial): Promise<Project> {
  const cwd = await newProject(folder)
  if (command === 'yarn') await replaceMissingEngines(cwd, trial)
  const tools = await newProject(`${folder}-tools`)
  if (from !== undefined) await npmInstall(tools, [from])
  const registry = await runCommand('npm', ['config', 'get', 'registry'], { cwd })
  const env = {
    PATH: `${join(tools, 'node_modules/.bin')}${delimiter}${process.env['PATH']}`,
    npm_config_prefer_offline: 'true',
    npm_config_audit: 'false',
    // Otherwise `npm run --silent` would also silence the reason for a failure.
    npm_config_loglevel: 'warn',
    YARN_NPM_REGISTRY_SERVER: registry,
    YARN_ENABLE_TELEMETRY: 'false',
  }
  return { cwd, env }
}

/** Gives a project the `resolutions` that docs/installing.md recommends for a registry that lacks an engine. */
async function replaceMissingEngines(project: string, trial: Trial): Promise<void> {
  const resolutions = await engineReplacements(trial)
  const file = join(project, 'package.json')
  await writeFile(file, JSON.stringify({ ...JSON.parse(await readFile(file, 'utf8')), resolutions }))
}

const cloneOf = ({ folder }: Trial): string => join(folder, '../serverless-outbox.git')

/** Makes a repository of the working tree, so that uncommitted changes are tried too. */
export async function commitSources(trial: Trial): Promise<string> {
  const { repository } = trial
  const cwd = cloneOf(trial)
  const listed = await runCommand('git', ['ls-files', '--cached', '--others', '--exclude-standard', '-z'], {
    cwd: repository,
  })
  const files = listed.split('\0').filter((file) => file !== '' && existsSync(join(repository, file)))
  for (const file of files) await cp(join(repository, file), join(cwd, file))
  await runCommand('git', ['init'], { cwd })
  await runCommand('git', ['add', '--all'], { cwd })
  const author = ['-c', 'user.name=Trial', '-c', 'user.email=trial@example.org']
  await runCommand('git', [...author, 'commit', '--no-gpg-sign', '--message', 'Trial'], { cwd })
  return `a repository with ${files.length} files, none of them built`
}

/** Looks for the built files and the app's tools from inside the package. */
const FIND_FILES = `
  const own = require('module').createRequire(require.resolve('serverless-outbox/package.json'))
  for (const file of ['#handlers/relay/index.mjs', '#console/page.js', '#checks/server-checks.cjs', './dist/lib/index.d.ts', './${NOTICES_FILE}']) own.resolve(file)
  for (const tool of ${JSON.stringify(TOOLS)}) own.resolve(tool === 'aws-cdk' ? 'aws-cdk/package.json' : tool)`

/** Installs from a git URL, then uses the library and the command. */
export function installFromGit(name: keyof typeof MANAGERS): Step {
  return async (trial) => {
    const { command, from = command, exec, settings } = MANAGERS[name]
    const project = await projectFor(MANAGERS[name], join(trial.folder, `../git-${name}`), trial)
    // Yarn 4 rejects a URL without a host. Git ignores the host of a file URL.
    const url = `git+file://${name === 'yarn' ? '127.0.0.1' : ''}${pathToFileURL(cloneOf(trial)).pathname}`
    const commit = await runCommand('git', ['rev-parse', 'HEAD'], { cwd: cloneOf(trial) })
    for (const [file, text] of Object.entries(settings(url, commit)))
      await writeFile(join(project.cwd, file), text)
    const start = performance.now()
    const source = `serverless-outbox@${url}`
    await runCommand(command, ['add', source, ...TOOLS.map(testedVersion)], project)
    const seconds = Math.round((performance.now() - start) / 1000)

    for (const file of ['events.mjs', 'orders.test.mjs'])
      await copyIntoApp({ ...trial, folder: project.cwd }, file)
    // Plug'n'Play has no node_modules: Yarn must start Node.
    const node = (...args: string[]): Promise<string> =>
      name === 'yarn' ? runCommand(command, ['node', ...args], project) : runCommand('node', args, project)
    await node('orders.test.mjs')
    await node('-e', FIND_FILES)
    await runCommand(command, [...exec, 'serverless-outbox', '--version'], project)
    return `${from} builds and installs it in ${seconds} s, and it finds the app's tools`
  }
}

/** Yarn's Plug'n'Play keeps packages in zip files, which only its own loader can read. */
export async function runInPlugAndPlay(trial: Trial): Promise<string> {
  const project = await projectFor(MANAGERS.yarn, join(trial.folder, '../pnp'), trial)
  await runCommand('yarn', ['add', `serverless-outbox@file:${trial.tarball}`, ...PEERS], project)
  await runCommand('yarn', ['node', await copyIntoApp({ ...trial, folder: project.cwd }, 'app.mjs')], project)
  const program = await runCommand('yarn', ['bin', 'outbox'], project)
  const loader = await runCommand('yarn', ['node', '-p', 'process.env.NODE_OPTIONS'], project)
  return runLocalCloud(program, project.cwd, loader)
}
