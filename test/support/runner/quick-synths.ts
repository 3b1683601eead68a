// Lets `NodejsFunction` run esbuild without npx, and reuse its results. A setup file runs again for each test file, but
// what it imports runs only once in a process.
import '../../../scripts/quick-synth.js'

// No test reads tree.json, for which the CDK resolves every resource once more. This is `treeMetadata: false` for all apps.
Reflect.set(globalThis, Symbol.for('@aws-cdk/core.App#initHook'), (app: object) =>
  Reflect.set(app, '_treeMetadata', false),
)
