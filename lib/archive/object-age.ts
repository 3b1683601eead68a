// S3 counts an object's days from its last write, so an erasure would start them again. The rewritten object therefore
// gets a tag with its age, and the bucket has a lifecycle rule for each value. The tag has the age and not the time that
// is left, so it stays right when `keepArchiveFor` changes.

import { AGE_TAG, ageSteps } from '../store/layout.js'

/** The tag as PutObject takes it. It rounds down, so no object expires early. Undefined for a new object. */
export function ageTag(days: number): string | undefined {
  const step = ageSteps().findLast((one) => one <= days)
  return step === undefined ? undefined : `${AGE_TAG}=${step}`
}
