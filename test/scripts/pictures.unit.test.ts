import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { drawPictures } from '../../scripts/pictures.js'

it.each([...(await drawPictures())])('%s matches its source (if not, run `npm run picture`)', (path, svg) => {
  expect(readFileSync(path, 'utf8')).toBe(svg)
})
