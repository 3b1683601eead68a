import { writeFile } from 'node:fs/promises'
import { drawPictures } from './pictures.js'

for (const [path, svg] of await drawPictures()) await writeFile(path, svg)
