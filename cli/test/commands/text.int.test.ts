import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { printable, shellWord } from '../../commands/text.js'

it.each(['a b', '$(echo x)', '`echo x`', "it's; echo x", '*', '~', '', 'a\\b', "\u202e'\\n!\r\n\u001b[2Jé"])(
  'a shell reads the quoted %j as one unchanged word',
  (text) => {
    const word = shellWord(text)
    expect(word).toBe(printable(word))
    expect(execFileSync('bash', ['-c', `printf '<%s>' ${word}`], { encoding: 'utf8' })).toBe(`<${text}>`)
  },
)
