import type { Authoriser } from '../../../core/authoriser.js'
import { LocalCloudError } from '../../../core/errors.js'

/**
 * Loads an authoriser that enforces your templates' policies. It needs the packages `@cloud-copilot/iam-simulate` and
 * `@cloud-copilot/iam-policy`, which have the AGPL licence.
 *
 * @throws LocalCloudError if they are not installed
 */
export async function loadIamSimulator(): Promise<Authoriser> {
  const { simulatedAuthoriser } = await import('./simulated-authoriser.js').catch((error: unknown) => {
    if (!/Cannot find (package|module) '@cloud-copilot\//.test(String(error))) throw error
    throw new LocalCloudError(
      'Enforcing IAM needs two more packages (AGPL). Run: npm install --save-dev @cloud-copilot/iam-simulate@0.1 @cloud-copilot/iam-policy@0.1',
    )
  })
  return simulatedAuthoriser()
}
