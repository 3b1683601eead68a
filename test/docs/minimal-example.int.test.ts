import { it } from 'vitest'
import { followPage } from './follow-page.js'

// It synthesises and bundles, from nothing.
it('the commands of the smallest example run it', { timeout: 180_000 }, () =>
  followPage('examples/minimal/README.md', process.cwd()),
)
