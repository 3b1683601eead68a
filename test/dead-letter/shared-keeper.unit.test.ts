import { expect, it } from 'vitest'
import { MAX_LEFT_IN_QUEUE } from '../../lib/dead-letter/keeper.js'
import { keepAll } from '../../lib/dead-letter/shared-keeper.js'
import { ENVIRONMENT } from '../../lib/environment.js'

const inputOf = (...names: string[]) => ({
  consumers: names.map((name) => ({
    name,
    variables: {
      [ENVIRONMENT.keeperQueueName]: name,
      [ENVIRONMENT.consumerDeadLetterQueueUrl]: `${name}-dead`,
      [ENVIRONMENT.consumerDeadLetterBucket]: `${name}-kept`,
      [ENVIRONMENT.keeperBucketOwner]: '111122223333',
    },
  })),
})

it('serves the other consumers while one is slow, and then names each that failed', async () => {
  const done: string[] = []
  let release = (): void => undefined
  const thirdIsDone = new Promise<void>((resolve) => {
    release = resolve
  })
  const run = keepAll(inputOf('Slow', 'Denied', 'Third'), async ({ queueName }) => {
    if (queueName === 'Denied') throw new RangeError('no')
    if (queueName === 'Slow') await thirdIsDone
    done.push(queueName)
    release()
  })
  await expect(run).rejects.toThrow(
    /^Could not keep the dead letters of the consumer Denied\. RangeError: no$/,
  )
  expect(done).toEqual(['Third', 'Slow'])
})

it('reads past no more young letters for all its consumers than a keeper does for one', async () => {
  const seen: number[] = []
  await keepAll(inputOf('First', 'Second'), async (_consumer, allowance) => {
    seen.push(allowance.left)
    allowance.left -= 10
  })
  expect(seen).toEqual([MAX_LEFT_IN_QUEUE, MAX_LEFT_IN_QUEUE - 10])
})

it.each([{}, null, { consumers: [] }])('fails for the event %j, and names the one to pass', async (event) => {
  await expect(keepAll(event, async () => undefined)).rejects.toThrow(/input of its KeeperSchedule/)
})
