import { App } from 'aws-cdk-lib'
import { recordedStack } from './recorded-stack.js'

/** Returns the content of `template.json`: the recorded app, synthesised with this version of the constructs. */
export async function recordTemplate(): Promise<string> {
  const stack = recordedStack()
  const app = stack.node.root
  if (!App.isApp(app)) throw new Error(`Expected the stack ${stack.stackName} to belong to an App`)
  const template: unknown = app.synth().getStackArtifact(stack.artifactId).template
  return `${JSON.stringify(template, undefined, 2)}\n`
}
