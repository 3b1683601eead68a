// Lets `NodejsFunction` run esbuild without npx, and reuse its results. A setup file runs again for each test file, but
// what it imports runs only once in a process.
import '../../../scripts/quick-synth.js'
