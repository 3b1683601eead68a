import { readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, vi } from 'vitest'

// scripts/offline/loopback-only.cjs writes here, from this process and from all that it starts.
const refusedHosts = join(tmpdir(), `refused-hosts-${process.pid}`)
writeFileSync(refusedHosts, '')
process.env['REFUSED_HOSTS_FILE'] = refusedHosts

afterAll(() => {
  // The files of a project share a process, so the next one would see what this one changed.
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
  expect(readFileSync(refusedHosts, 'utf8'), 'outside hosts that this file tried to contact').toBe('')
})
