import type { ITable } from 'aws-cdk-lib/aws-dynamodb'
import type { Grant, IGrantable } from 'aws-cdk-lib/aws-iam'
import { CHECKPOINT_PREFIX, PARTITION_PREFIX } from '../../store/layout.js'

export type Condition = Readonly<Record<string, Readonly<Record<string, unknown>>>>

/**
 * The condition key that holds the partition keys of all items in a request. A Scan has none, so it is absent there.
 */
const LEADING_KEYS = 'dynamodb:LeadingKeys'

/**
 * For an Allow: the request has keys, and all of them match a pattern. With `ForAnyValue`, one matching key would allow
 * all the others. `ForAllValues` is true for an empty set, so the key must also be present.
 * https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_condition-single-vs-multi-valued-context-keys.html
 */
export function onlyKeys(patterns: readonly string[]): Condition {
  return {
    'ForAllValues:StringLike': { [LEADING_KEYS]: patterns },
    Null: { [LEADING_KEYS]: 'false' },
  }
}

/**
 * `dynamodb:LeadingKeys` holds the partition keys of all items in a batch. Each part of a transaction has only its own
 * key, and a Scan has none. IAM has two set operators for such a key, and a Deny and an Allow need different ones:
 *
 * - A Deny must apply if ANY key is an outbox key. `ForAllValues` would miss a batch that mixes an outbox key with
 *   others. It would also deny a request without keys, because it is true for an empty set.
 * - An Allow must apply only if ALL keys are outbox keys. With `ForAnyValue`, one outbox key would allow all the
 *   others. `ForAllValues` is true for an empty set, so the key must also be present.
 *
 * https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_condition-single-vs-multi-valued-context-keys.html
 */
const OUTBOX_KEYS: readonly string[] = [`${PARTITION_PREFIX}*`]

const ANY_OUTBOX_KEY: Condition = { 'ForAnyValue:StringLike': { [LEADING_KEYS]: OUTBOX_KEYS } }

export const ONLY_OUTBOX_KEYS: Condition = onlyKeys(OUTBOX_KEYS)

/**
 * The condition key that names the transaction operation that a write is part of.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/transaction-apis-iam.html
 */
const ENCLOSING_OPERATION = 'dynamodb:EnclosingOperation'
const TRANSACTION = 'TransactWriteItems'

/** For an Allow. `ForAnyValue` is false when the key is absent, so this allows nothing outside a transaction. */
export const IN_TRANSACTION: Condition = {
  'ForAnyValue:StringEquals': { [ENCLOSING_OPERATION]: [TRANSACTION] },
}

export interface Denial {
  readonly actions: readonly string[]
  readonly conditions: Condition
}

/** BatchWriteItem and PartiQL have their own IAM actions, so denying PutItem does not cover them. */
const OTHER_WRITES: readonly string[] = [
  'dynamodb:BatchWriteItem',
  'dynamodb:DeleteItem',
  'dynamodb:PartiQLDelete',
  'dynamodb:PartiQLInsert',
  'dynamodb:PartiQLUpdate',
  'dynamodb:UpdateItem',
]

/** Denies every way to write an outbox row, except adding it in a transaction. */
export function outboxRowDenials(): readonly Denial[] {
  return [
    {
      actions: ['dynamodb:PutItem'],
      conditions: {
        ...ANY_OUTBOX_KEY,
        // A plain PutItem has no enclosing operation. A negated operator without a set prefix is true when its key is
        // absent, so the plain PutItem is denied. With `ForAnyValue:`, the condition would be false for an absent key,
        // and the plain PutItem would be allowed.
        // https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_condition_operators.html
        StringNotEquals: { [ENCLOSING_OPERATION]: TRANSACTION },
      },
    },
    // These are denied even in a transaction, because a writer only adds rows.
    { actions: OTHER_WRITES, conditions: ANY_OUTBOX_KEY },
  ]
}

/** Denies every way to write the hourly check's checkpoint. A wrong checkpoint would silence the check. */
export const CHECKPOINT_DENIAL: Denial = {
  actions: ['dynamodb:PutItem', ...OTHER_WRITES],
  conditions: { 'ForAnyValue:StringLike': { [LEADING_KEYS]: [`${CHECKPOINT_PREFIX}*`] } },
}

/**
 * The key permissions for reading or writing an encrypted table. They are listed by name, because the CDK's grant uses
 * wildcards that a policy review would flag.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/encryption.usagenotes.html
 */
export function grantTableKey(grantee: IGrantable, { encryptionKey }: ITable): Grant | undefined {
  return encryptionKey?.grant(
    grantee,
    'kms:Decrypt',
    'kms:DescribeKey',
    'kms:Encrypt',
    'kms:GenerateDataKey',
    'kms:GenerateDataKeyWithoutPlaintext',
    'kms:ReEncryptFrom',
    'kms:ReEncryptTo',
  )
}
