// Lambda limits a function's variables, and ours come on top of the app's own.

import { Lazy } from 'aws-cdk-lib'
import { CfnFunction, type Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { propertyOverrides } from '../synth/cdk-internals.js'
import { resourceOf } from '../synth/resource-type.js'
import type { Warning } from '../synth/validation.js'
import { deployedSize, mostBytes } from './deployed-size.js'

/** https://docs.aws.amazon.com/lambda/latest/dg/gettingstarted-limits.html */
const VARIABLES_MAX_BYTES = 4096

/** For a function of the app that gets our variables on top of its own. Call this at synth. */
export function variablesWarnings(fn: LambdaFunction): Warning[] {
  const size = likelyVariableBytes(fn)
  if (size <= VARIABLES_MAX_BYTES) return []
  return [
    {
      id: 'variablesSize',
      text: `With the outbox's variables, this function will have about ${size} bytes of them, and the deployment fails above ${VARIABLES_MAX_BYTES}. Move some of your own settings into its code or into a parameter.`,
    },
  ]
}

/** Left free for variables that synth cannot see, such as those of a CloudFormation macro. */
const VARIABLES_SPARE_BYTES = 512

const beingMeasured = new WeakSet<LambdaFunction>()

/** A variable whose value is chosen at synth. `choose` measures the other variables, and runs only if there are choices. */
function chooseAtSynth(
  fn: LambdaFunction,
  listChoices: () => readonly string[],
  choose: (choices: readonly string[]) => string | undefined,
): string {
  return Lazy.uncachedString({
    produce: () => {
      // Measuring the function's variables resolves these too. Only one is long, and it must not displace the other.
      const choices = beingMeasured.has(fn) ? [] : listChoices()
      if (choices.length === 0) return undefined
      beingMeasured.add(fn)
      try {
        return choose(choices)
      } finally {
        beingMeasured.delete(fn)
      }
    },
  })
}

/** The value of a variable that the function can do without: the first choice that surely fits, or none. */
export function variableIfItFits(
  fn: LambdaFunction,
  name: string,
  ...choices: (() => string | undefined)[]
): string {
  const listChoices = (): string[] => choices.flatMap((produce) => produce() ?? [])
  return chooseAtSynth(fn, listChoices, (values) => {
    const room = VARIABLES_MAX_BYTES - VARIABLES_SPARE_BYTES - mostVariableBytes(fn)
    return values.find((value) => mostBytes(fn, { [name]: value }) <= room)
  })
}

/**
 * The value of a variable that can be shortened. Unlike `variableIfItFits`, it goes by the likely size of the others, so
 * an imported name does not take all the room.
 *
 * @param listChoices the first one that fits is used, or else the last
 */
export function variableWithin(
  fn: LambdaFunction,
  name: string,
  listChoices: () => readonly string[],
): string {
  return chooseAtSynth(fn, listChoices, (values) => {
    const room = VARIABLES_MAX_BYTES - VARIABLES_SPARE_BYTES - likelyVariableBytes(fn) - name.length
    return values.find(({ length }) => length <= room) ?? values.at(-1)
  })
}

function likelyVariableBytes(fn: LambdaFunction): number {
  const environment = resourceOf(fn, CfnFunction)?.environment ?? {}
  return deployedSize(fn, environment).characters - '{"variables":}'.length
}

function mostVariableBytes(fn: LambdaFunction): number {
  const resource = resourceOf(fn, CfnFunction)
  const overridden = resource && propertyOverrides(resource)['Environment']
  return mostBytes(fn, resource?.environment) + mostBytes(fn, overridden)
}
