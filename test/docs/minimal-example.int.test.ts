import { it } from 'vitest'
import { followPage } from './follow-page.js'

// The timeout is long because the commands synthesise and bundle the app.
it('the commands in examples/minimal/README.md work', () =>
  followPage('examples/minimal/README.md', process.cwd()))
