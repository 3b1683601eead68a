// The CDK's command line prefers access keys to AWS_PROFILE, and reads AWS_DEFAULT_PROFILE and AWS_DEFAULT_REGION. The
// SDK does none of that. So in one shell, `cdk` and `outbox` can work in different accounts or Regions.

import { parseKnownFiles } from '@smithy/core/config'
import type { OperateOptions } from '../../options.js'
import type { Terminal } from '../../terminal.js'
import { shellWord } from '../../text.js'

/** Prints a line for each variable that would lead `cdk` elsewhere, unless a flag has decided. It makes no calls. */
export async function warnOfIgnoredVariables(
  flags: Pick<OperateOptions, 'local' | 'profile' | 'region'>,
  terminal: Pick<Terminal, 'error'>,
): Promise<void> {
  if (flags.local !== undefined) return
  const { AWS_PROFILE, AWS_DEFAULT_PROFILE, AWS_REGION, AWS_DEFAULT_REGION } = process.env
  const { AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY } = process.env
  const hasKeys = Boolean(AWS_ACCESS_KEY_ID && AWS_SECRET_ACCESS_KEY)
  const profiles = await parseKnownFiles({})
  const used = profiles[flags.profile ?? (AWS_PROFILE || 'default')]
  const isOtherRegion = (region: string): boolean =>
    flags.region === undefined && !AWS_REGION && region !== used?.['region']
  const warn = (variable: string, fix: string): void =>
    terminal.error(`This command ignores ${variable}, which \`cdk\` would use. To use it here too, ${fix}.`)

  if (AWS_DEFAULT_REGION && isOtherRegion(AWS_DEFAULT_REGION))
    warn('AWS_DEFAULT_REGION', `pass --region ${shellWord(AWS_DEFAULT_REGION)}`)
  if (flags.profile !== undefined) return
  if (AWS_PROFILE) {
    if (hasKeys && AWS_ACCESS_KEY_ID !== used?.['aws_access_key_id'])
      warn('AWS_ACCESS_KEY_ID', `unset AWS_PROFILE, which selects the profile ${shellWord(AWS_PROFILE)}`)
  } else if (AWS_DEFAULT_PROFILE && AWS_DEFAULT_PROFILE !== 'default') {
    // With access keys, `cdk` takes at most the Region from that profile.
    const region = profiles[AWS_DEFAULT_PROFILE]?.['region']
    if (!hasKeys) warn('AWS_DEFAULT_PROFILE', `pass --profile ${shellWord(AWS_DEFAULT_PROFILE)}`)
    else if (!AWS_DEFAULT_REGION && region && isOtherRegion(region))
      warn('AWS_DEFAULT_PROFILE', `pass --region ${shellWord(region)}`)
  }
}
