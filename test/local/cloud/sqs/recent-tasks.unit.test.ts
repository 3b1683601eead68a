import { describe, expect, it } from 'vitest'
import { loadFauxqs, type SqsQueue } from '../../../../local/cloud/fauxqs/worker/fauxqs-modules.js'
import { MoveTask, recentTasks } from '../../../../local/cloud/fauxqs/worker/move-tasks.js'

const { SqsStore } = await loadFauxqs(import.meta.resolve('fauxqs'))

describe('recentTasks', () => {
  const [busy, quiet, deleted] = ['busy', 'quiet', 'deleted'].map((name) =>
    new SqsStore().createQueue(name, `/${name}`, `arn:${name}`),
  ) as [SqsQueue, SqsQueue, SqsQueue]

  function makeTask(source: SqsQueue, taskId: string, isFinished = true): MoveTask {
    const task = new MoveTask({ taskId, source, now: 0, move: () => undefined })
    if (isFinished) task.step(Number.MAX_SAFE_INTEGER)
    return task
  }

  it('keeps all running tasks, and the ten latest finished tasks of each existing queue', () => {
    const finished = Array.from({ length: 12 }, (_, index) => makeTask(busy, `busy ${index}`))
    const running = makeTask(busy, 'long', false)
    const gone = [makeTask(deleted, 'gone'), makeTask(deleted, 'going', false)]
    const kept = recentTasks(
      [...finished, running, makeTask(quiet, 'quiet'), ...gone],
      (queue) => queue !== deleted,
    )
    expect(kept.map(({ taskId }) => taskId)).toEqual([
      ...finished.slice(0, 10).map(({ taskId }) => taskId),
      'long',
      'quiet',
      'going',
    ])
  })
})
