import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'

const root = new URL('../../', import.meta.url)
const folder = new URL('.github/workflows/', root)
const read = (path: string): string => readFileSync(new URL(path, root), 'utf8')
const workflows = readdirSync(folder).map((file) => [file, read(`.github/workflows/${file}`)] as const)
const { engines } = JSON.parse(read('package.json')) as {
  readonly engines: { readonly node: string }
}

/** The text of each job, by its name. */
const jobsOf = (text: string): ReadonlyMap<string, string> => {
  const [, ...parts] = (text.split('\njobs:\n')[1] ?? '').split(/^ {2}([\w-]+):\n/m)
  return new Map(parts.flatMap((name, index) => (index % 2 === 0 ? [[name, parts[index + 1] ?? '']] : [])))
}

describe.each(workflows)('%s', (_, text) => {
  it('takes every action by the hash of a commit, with its version beside it', () => {
    const uses = [...text.matchAll(/uses: (.+)/g)].map(([, action]) => action)
    expect(uses.length).toBeGreaterThan(0)
    for (const action of uses) expect(action).toMatch(/^[\w/-]+@[0-9a-f]{40} # v\d+\.\d+\.\d+$/)
  })

  it('has no more permissions than to read, but for the job that publishes', () => {
    expect(text).toMatch(/^permissions:\n {2}contents: read\n/m)
    const jobs = [...jobsOf(text)]
    expect(jobs.length).toBeGreaterThan(0)
    for (const [, job] of jobs) {
      const given = [...job.matchAll(/^ +([\w-]+: (?:read|write))(?:-all)?$/gm)].map(
        ([, permission]) => permission,
      )
      expect(given).toEqual(job.includes('npm publish') ? ['id-token: write'] : [])
    }
  })

  it('knows no secret', () => {
    expect(text).not.toMatch(/secrets[.[]|_TOKEN/)
  })

  it('leaves no credentials behind for what it runs', () => {
    expect(text.match(/actions\/checkout/g)).toHaveLength(
      text.match(/persist-credentials: false/g)?.length ?? 0,
    )
  })
})

describe('a release', () => {
  const { check = '', publish = '' } = Object.fromEntries(jobsOf(read('.github/workflows/release.yml')))

  it('is checked before, by what CI runs and by the package tried', () => {
    expect(check).toContain('bash .ci/run')
    expect(check).toContain('npm run try-package -- --out release')
    expect(publish).toMatch(/^ {4}needs: check$/m)
    expect(publish).toMatch(/^ {4}environment: \w+$/m)
  })

  it('is the very tarball that was checked: by its hash, and nothing of the repository runs where it is published', () => {
    expect(check).toMatch(/^ {6}sha256: \$\{\{ steps\.tarball\.outputs\.sha256 }}$/m)
    expect(publish).toMatch(/^ {10}SHA256: \$\{\{ needs\.check\.outputs\.sha256 }}$/m)
    const runs = [...publish.matchAll(/\brun: (.+)/g)].map(([, command]) => command)
    expect(runs).toEqual([
      'echo "$SHA256  $(ls *.tgz)" | sha256sum --check --strict',
      expect.stringContaining('npm --version'),
      'npm publish ./*.tgz --provenance --access public --ignore-scripts',
    ])
    expect(publish).not.toContain('actions/checkout')
  })
})

it('CI tries the package on the first version of each range of engines', () => {
  const [, tried = ''] = /^ +node: \[(.+)\]$/m.exec(read('.github/workflows/ci.yml')) ?? []
  const first = [...engines.node.matchAll(/\d+\.\d+\.\d+/g)].map(([range]) => range)
  expect(first.length).toBeGreaterThan(0)
  expect(tried.split(', ')).toEqual(expect.arrayContaining(first))
})
