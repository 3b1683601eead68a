// local/README.md explains the layers. Lint refuses circles between files, and these tests check the folders.
import { readdirSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { expect, it } from 'vitest'

const CLOUD = new URL('../cloud/', import.meta.url)

const LAYERS = [
  /^core\//,
  /^time\//,
  /^gateway\//,
  /^services\//,
  /^deployment\//,
  /^(faults\/|recording\/|emulated-operations\.ts$|outbox-schedules\.ts$)/,
  /^[^/]+$/,
]

const files = readdirSync(CLOUD, { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.ts'))
  .map((path) => path.replaceAll('\\', '/'))

const imports = files.flatMap((file) =>
  [...readFileSync(new URL(file, CLOUD), 'utf8').matchAll(/(?:from|import)\s*\(?\s*'(\.[^']+)\.js'/g)].map(
    ([, path]) => ({ file, imported: posix.join(posix.dirname(file), `${path}.ts`) }),
  ),
)

const layerOf = (file: string) => LAYERS.findIndex((layer) => layer.test(file))

it('each file belongs to a layer', () => {
  expect(files.filter((file) => layerOf(file) === -1)).toEqual([])
})

it('no file imports from a later layer', () => {
  expect(imports).toContainEqual({ file: 'index.ts', imported: 'local-cloud.ts' })
  expect(imports.filter(({ file, imported }) => layerOf(imported) > layerOf(file))).toEqual([])
})

it('no service depends on itself through another service', () => {
  const serviceOf = (file: string) => /^services\/([^/]+)/.exec(file)?.[1]
  const edges = imports
    .map(({ file, imported }) => [serviceOf(file), serviceOf(imported)])
    .filter(([from, to]) => from !== undefined && to !== undefined && from !== to)
  const isInCircle = (service: string | undefined) => {
    const reached = new Set(edges.filter(([from]) => from === service).map(([, to]) => to))
    // The loop also visits what it adds.
    for (const each of reached) for (const [from, to] of edges) if (from === each) reached.add(to)
    return reached.has(service)
  }
  expect(edges).toContainEqual(['scheduler', 'events'])
  expect([...new Set(edges.map(([from]) => from))].filter(isInCircle)).toEqual([])
})
