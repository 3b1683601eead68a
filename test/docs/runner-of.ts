interface Runner {
  /** Of pages; without it, on any page. */
  readonly page?: RegExp
  /** Without it, any command. */
  readonly command?: RegExp
  /** The file that runs it, or `AWS` for what only an account of AWS can run. */
  readonly by: string
}

/** Who runs the commands that the pages show. The first that fits does. */
const RUNNERS: readonly Runner[] = [
  { command: /^npm ci$|^npm run (check|demo)$/, by: '.ci/run' },
  { command: /^npm test$/, by: 'package.json' },
  { command: /^npm run (chaos|try-package|bench|model|format|check:full)\b/, by: 'CONTRIBUTING.md' },
  { command: /^npm start$|^npx outbox local --watch/, by: 'test/local/watch/command.int.test.ts' },
  { command: /^npm run accept -- --local$/, by: 'test/cli/accept/accept.local.int.test.ts' },
  { command: /^npm run accept -- --profile /, by: 'test/cli/accept/accept.int.test.ts' },

  // `cdk` and `curl` are asked whether they have such a command and such options.
  { command: /^npx cdk (bootstrap|deploy|destroy)\b|^curl --aws-sigv4 /, by: 'AWS' },

  // In the states that the page describes.
  { page: /^docs\/operations\.md$/, by: 'test/operations/walker.ts' },
  { page: /^docs\/getting-started\.md$/, by: 'test/docs/getting-started.int.test.ts' },
  { page: /^docs\/personal-data\.md$/, by: 'test/cli/erase/erase.int.test.ts' },
  { page: /^examples\/minimal\//, by: 'test/docs/examples-pages.int.test.ts' },

  // It takes a replay that was interrupted.
  { command: /^npx outbox replay --resume /, by: 'test/cli/replay/replay.int.test.ts' },
  { command: /^npx outbox contracts /, by: 'test/docs/contracts-page.int.test.ts' },
  { command: /^npx outbox (?!local\b)/, by: 'test/docs/operators-pages.int.test.ts' },
  { command: /^npx outbox local\b/, by: 'test/docs/getting-started.int.test.ts' },
  // Requests to the example, as `npm start` runs it.
  { command: /^curl .*\$\{ORDERS_URL\}/, by: 'test/local/cloud/synthesised-app.int.test.ts' },
]

/** Undefined when nobody runs it. */
export function runnerOf(page: string, command: string): string | undefined {
  return RUNNERS.find((one) => (one.page?.test(page) ?? true) && (one.command?.test(command) ?? true))?.by
}
