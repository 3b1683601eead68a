// Lambda turns two of Node's features off, unless NODE_OPTIONS turns them on. AWS documents that for Node 24, and the
// acceptance check `lambda-modules` tests it for today's runtime.
// https://docs.aws.amazon.com/lambda/latest/dg/lambda-nodejs.html#nodejs-experimental-features

const FEATURES = ['experimental-require-module', 'experimental-detect-module'] as const

/** The flags that Lambda starts Node with. */
export function nodeFlags(nodeOptions = ''): string[] {
  // Node 26 has two names for that feature.
  const given = nodeOptions.replace('--require-module', '--experimental-require-module').split(/\s+/)
  return FEATURES.map((feature) => (given.includes(`--${feature}`) ? `--${feature}` : `--no-${feature}`))
}
