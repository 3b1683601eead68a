// S3 counts an object's days from its last write, so an erasure would start them again. The rewritten object therefore
// gets a tag with its age, and the bucket has a lifecycle rule for each value. The tag has the age and not the time that
// is left, so it stays right when `keepArchiveFor` changes.

const AGE_TAG = 'outbox-age-days'

const multiples = (step: number, from: number, to: number): number[] =>
  Array.from({ length: (to - from) / step + 1 }, (_, index) => from + index * step)

/** The tag's values, in days. Stored objects have them, and lib/cdk/archive.ts has a rule for each. */
const AGE_STEPS: readonly number[] = [2, 7, 14, 21, ...multiples(30, 30, 360), ...multiples(90, 450, 3_600)]

/** The tag as PutObject takes it. It rounds down, so no object expires early. Undefined for a new object. */
export function ageTag(days: number): string | undefined {
  const step = AGE_STEPS.findLast((one) => one <= days)
  return step === undefined ? undefined : `${AGE_TAG}=${step}`
}
