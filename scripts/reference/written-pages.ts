/** The pages of docs/reference that we write ourselves, with their lines in the list of contents. */
export const WRITTEN_REFERENCE = [
  {
    page: 'data-model.md',
    name: 'Data model',
    about: 'The layout and the formats of everything that is stored.',
  },
  {
    page: 'local-cloud-differences.md',
    name: 'How the local cloud differs',
    about: 'What the emulator does differently from AWS.',
  },
  {
    page: 'permissions.md',
    name: 'Permissions',
    about: 'The grants and IAM actions that each command needs.',
  },
] as const

export function isGenerated(path: string): boolean {
  return (
    path.startsWith('docs/reference/') &&
    !WRITTEN_REFERENCE.some(({ page }) => path === `docs/reference/${page}`)
  )
}
