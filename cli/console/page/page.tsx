import { render } from 'preact'
import { App } from './app.js'
import { escapeInvisibleCharacters } from './printable-page.js'

escapeInvisibleCharacters()
render(<App />, document.body)
