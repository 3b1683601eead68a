export interface LicensedPackage {
  readonly name: string
  /** An SPDX name, as in package.json. */
  readonly license?: string | undefined
}

/** These licences ask for a notice at most. */
const PERMISSIVE: readonly unknown[] = [
  '0BSD',
  'Apache-2.0',
  'BSD-2-Clause',
  'BSD-3-Clause',
  'ISC',
  'MIT',
  'MIT-0',
]

/** @throws Error naming each package that has another licence, or none */
export function assertPermissive(packages: readonly LicensedPackage[]): void {
  const others = packages.filter(({ license }) => !PERMISSIVE.includes(license))
  if (others.length === 0) return
  const names = others.map(({ name, license = 'no licence' }) => `${name} (${license})`)
  throw new Error(`Expected only permissive licences, got ${names.join(', ')}`)
}
