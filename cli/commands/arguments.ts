// Parsers for the values of flags. Names, numbers and times are tidied first, because people paste them from logs,
// JSON and files with Windows line endings. Your own data, such as an aggregate's ID, is never tidied.

import { InvalidArgumentError, Option } from 'commander'
import { isAwsRegion, isHttpUrl, tidy } from './input-text.js'

/** CloudFormation's own error for an empty name, as from an unset shell variable, does not say which flag it means. */
export function stackArgument(text: string): string {
  const name = tidy(text)
  if (name === '') throw new InvalidArgumentError("Expected a stack's name. Give one, or leave out the flag.")
  return name
}

/** Rejects an empty value, so that an unset shell variable does not select the default account. */
export function nonEmpty(text: string): string {
  if (text.trim() === '') throw new InvalidArgumentError('It must not be empty.')
  return text
}

/** Also accepts other names, such as `local`, because custom endpoints use them. */
export function regionArgument(text: string): string {
  const region = tidy(text)
  if (!/^[a-z0-9-]+$/i.test(region)) throw new InvalidArgumentError('Expected a Region such as eu-west-1.')
  return isAwsRegion(region) ? region.toLowerCase() : region
}

/**
 * A missing scheme is not guessed, because it decides whether requests are encrypted. An empty value, as from an unset
 * shell variable, means the default endpoint.
 */
export function endpointArgument(text: string): string {
  const url = tidy(text)
  if (url !== '' && !isHttpUrl(url))
    throw new InvalidArgumentError('Expected a URL that starts with http:// or https://.')
  return url
}

/** Takes a bucket's name, its ARN or its `s3://` address. */
export function bucketArgument(text: string): string {
  return tidy(text).replace(/^(?:s3:\/\/|arn:[\w-]+:s3:::)?([^/:]+)\/?$/, '$1')
}

/** An option that takes one of the choices, in either case. */
export function choiceOption(flags: string, description: string, choices: readonly string[]): Option {
  return new Option(flags, description).choices(choices).argParser((text) => {
    const choice = tidy(text).toLowerCase()
    if (!choices.includes(choice))
      throw new InvalidArgumentError(`Allowed choices are ${choices.join(', ')}.`)
    return choice
  })
}

/** Returns a parser for a whole number from `min` to `max`. */
export function countArgument(max: number, min: number = 1): (text: string) => number {
  return (text) => {
    const digits = tidy(text)
    const value = /^\d{1,15}$/.test(digits) ? Number(digits) : Number.NaN
    if (value >= min && value <= max) return value
    const separators = /\d[\s,._']\d/.test(digits) ? ' Write it without separators.' : ''
    throw new InvalidArgumentError(`Expected a whole number from ${min} to ${max}.${separators}`)
  }
}

/** An aggregate's type and ID, as given with `--aggregate`. */
export interface AggregateName {
  readonly aggregateType: string
  readonly aggregateId: string
}

/**
 * Parses `Type/id` by splitting at the first slash. `resolveAggregate` tries the other slashes later. `%2F` in the type
 * stands for a slash.
 */
export function aggregateArgument(text: string): AggregateName {
  const slash = text.indexOf('/')
  const aggregateType = text.slice(0, slash).replace(/%2F/gi, '/')
  const aggregateId = text.slice(slash + 1)
  if (slash < 1 || aggregateId === '' || aggregateType.includes('#'))
    throw new InvalidArgumentError('Expected <Type>/<id>, such as Order/42.')
  return { aggregateType, aggregateId }
}
