import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { it } from 'vitest'
import { copyClone } from './copy-clone.js'
import { followPage } from './follow-page.js'

/** The sum is 50 only if the first order's handler has committed, and the repeated request has added nothing. */
const MORE_ORDERS = `
\`\`\`sh
curl --json '{ "id": "1", "total": 20 }' http://127.0.0.1:41137/
curl --json '{ "id": "2", "total": 30 }' http://127.0.0.1:41137/
\`\`\`

In the first terminal:

\`\`\`text
log      …: Sales are 50
\`\`\`
`

// The timeout is long because the README packs the package and installs the CDK.
it("the README's app runs as pasted", { timeout: 600_000 }, async () => {
  const { base, clone } = await copyClone()
  // The demo and the tests are steps of CI.
  const readme = (await readFile('README.md', 'utf8')).replaceAll(/^npm ci && .*/gm, 'npm ci')
  const page = join(base, 'README.md')
  await writeFile(page, readme + MORE_ORDERS)
  await followPage(page, clone)
})
