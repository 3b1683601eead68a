import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

const findNames = (file: string, name: RegExp): Set<string> =>
  new Set(readFileSync(new URL(file, import.meta.url), 'utf8').match(name))

it('the program spreads every props type that the package exports', () => {
  const exported = findNames('../../../lib/cdk/index.ts', /\w+Props\b/g)
  expect(exported).toContain('TransactionalOutboxProps')
  expect(findNames('spread-props.ts', /(?<=Cdk\.)\w+Props\b/g)).toEqual(exported)
})
