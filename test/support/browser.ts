import { accessSync, constants } from 'node:fs'
import { delimiter, join } from 'node:path'
import { type Browser, chromium } from 'playwright-core'

/** The program's name differs between distributions. */
const NAMES = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable']

/** Turns off the browser's own requests to the internet. */
const QUIET = [
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost',
]

/** Starts a headless Chromium with a new profile. @throws Error that says how to install it */
export async function startBrowser(): Promise<Browser> {
  return chromium.launch({ executablePath: chromiumPath(), args: QUIET })
}

function chromiumPath(): string {
  const folders = (process.env['PATH'] ?? '').split(delimiter)
  const path =
    process.env['CHROMIUM_PATH'] ||
    folders.flatMap((folder) => NAMES.map((name) => join(folder, name))).find(isExecutable)
  if (path !== undefined) return path
  throw new Error(
    'These tests need Chromium, and none is on PATH: on Debian `apt-get install chromium`, or set CHROMIUM_PATH',
  )
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}
