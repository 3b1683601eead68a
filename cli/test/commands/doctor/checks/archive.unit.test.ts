import { expect, it } from 'vitest'
import type { Finding } from '../../../../commands/doctor/check.js'
import { type Deployment, dueBefore, HOUR, MINUTE, namedError, runCheck } from '../set-up.js'

it.each<[string, string, Deployment, string]>([
  [
    'archive',
    'a missing bucket',
    { bucket: 'b', s3: namedError('NoSuchBucket') },
    'There is no bucket b, so events wait in the table to be archived',
  ],
  [
    'archive',
    'a bucket in another Region',
    { bucket: 'b', s3: namedError('PermanentRedirect') },
    "Bucket b is not in the sweeper's Region, us-east-1, so events wait in the table to be archived",
  ],
  [
    'waiting for archive',
    'rows that are six hours overdue',
    { bucket: 'b', dues: [dueBefore(6 * HOUR), dueBefore(HOUR)] },
    'Published events have been due for the archive for 6 h 0 min',
  ],
  [
    'waiting for archive',
    'rows that have no TTL a day after the archive was switched off',
    { dues: [dueBefore(24 * HOUR)] },
    'The archive is off, and the events that waited for it should have expired 1 d 0 h ago. The sweeper has not set their TTL',
  ],
])('the "%s" check reports %s', async (check, _, deployment, what) => {
  expect(await runCheck(check, deployment)).toEqual([
    { check, result: 'problem', what, mend: expect.any(String) },
  ])
})

it.each<[string, string, Deployment, Finding['result'], string]>([
  ['archive', 'an outbox without an archive', {}, 'ok', 'there is none'],
  ['archive', 'a readable bucket', { bucket: 'b' }, 'ok', 'bucket b'],
  [
    'archive',
    'a bucket that the caller may not list',
    { bucket: 'b', s3: namedError('AccessDenied') },
    'unknown',
    'You lack permission for s3:ListBucket on b',
  ],
  [
    'archive',
    'a throttled bucket',
    { bucket: 'b', s3: namedError('SlowDown') },
    'unknown',
    'SlowDown: SlowDown',
  ],
  ['waiting for archive', 'an outbox without waiting rows', {}, 'ok', 'none'],
  [
    'waiting for archive',
    'rows that are less than six hours overdue',
    { bucket: 'b', dues: [dueBefore(6 * HOUR - MINUTE), 'edited', dueBefore(-HOUR)] },
    'ok',
    'none due for more than 6 h 0 min',
  ],
  [
    'waiting for archive',
    'rows that are still getting their TTL',
    { dues: [dueBefore(23 * HOUR)] },
    'ok',
    'the archive is off; the sweeper is setting a TTL on the remaining rows, shard by shard',
  ],
])('the "%s" check reports no problem for %s', async (check, _, deployment, result, what) => {
  expect(await runCheck(check, deployment)).toMatchObject([{ check, result, what }])
})
