// Looking through the whole app is slow, and each operator's policy needs to. Once the app is finished, one look serves all.

import { Stage } from 'aws-cdk-lib'
import type { IConstruct } from 'constructs'

/** Keeps the first answer for each construct. So call the result only after the aspects have run. */
export function once<Key extends IConstruct, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const answers = new WeakMap<Key, Value>()
  return (key) => {
    if (!answers.has(key)) answers.set(key, compute(key))
    return answers.get(key) as Value
  }
}

/** Like `once`, for an answer about all the constructs that the CDK synthesises together. */
export function oncePerStage<Value>(compute: (all: IConstruct[]) => Value): (construct: IConstruct) => Value {
  const answerFor = once((stage) => compute(constructsIn(stage)))
  return (construct) => answerFor(Stage.of(construct) ?? construct.node.root)
}

/** Without the stages inside it, which the CDK synthesises by themselves. */
export function constructsIn(scope: IConstruct): IConstruct[] {
  return [scope, ...scope.node.children.filter((child) => !Stage.isStage(child)).flatMap(constructsIn)]
}
