// Bundles one function in each way, and prints where the bundles are and an event to invoke them with.
import { join } from 'node:path'
import { App, Stack } from 'aws-cdk-lib'
import { Runtime } from 'aws-cdk-lib/aws-lambda'
import { NodejsFunction, OutputFormat } from 'aws-cdk-lib/aws-lambda-nodejs'
import { eventBridgeEvent, sqsEvent } from 'serverless-outbox/testing'
import { orderPlaced } from './events.mjs'

const WAYS = {
  "CommonJS with Lambda's SDK": {},
  "ESM with Lambda's SDK": { format: OutputFormat.ESM },
  'CommonJS with a bundled SDK': { bundleAwsSDK: true },
  'ESM with a bundled SDK': {
    // docs: esm
    bundleAwsSDK: true,
    format: OutputFormat.ESM,
    mainFields: ['module', 'main'],
    minify: true,
    // end
  },
}

const app = new App({
  outdir: process.argv[2],
  context: {
    // `cdk init` sets this.
    '@aws-cdk/aws-lambda-nodejs:sdkV3ExcludeSmithyPackages': true,
    'aws:cdk:enable-asset-metadata': true,
  },
})
const stack = new Stack(app, 'Functions')
const bundles = Object.entries(WAYS).map(([way, bundling]) => {
  const fn = new NodejsFunction(stack, way, {
    entry: 'function.mjs',
    runtime: Runtime.NODEJS_26_X,
    bundling: { ...bundling, target: `node${process.versions.node}` },
  })
  const asset = fn.node.defaultChild.getMetadata('aws:asset:path')
  return [way, join(app.outdir, asset, bundling.format ? 'index.mjs' : 'index.js')]
})
const event = sqsEvent([eventBridgeEvent(orderPlaced.create({ aggregateId: 'o-0', data: { total: 7 } }))])
console.log(JSON.stringify({ bundles, event }))
