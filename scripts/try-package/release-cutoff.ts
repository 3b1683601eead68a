/** The AWS SDK's releases need Node 22 after the first week of January 2027, as its own warning on Node 20 says. */
const NODE_20_CUTOFF = '2027-01-01'

/**
 * Returns the variables for an install without a lock file. On Node 20, they make npm ignore every release after the
 * cutoff. A later Node gets the newest releases, as a new user does.
 */
export function limitReleases(): Record<string, string> {
  return process.versions.node.startsWith('20.') ? { npm_config_before: NODE_20_CUTOFF } : {}
}
