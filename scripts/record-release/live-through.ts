import type { RowState } from './recorded-rows.js'
import type { RowLife } from './row-life.js'

const FAILURE = { code: 'InternalException', message: 'It failed, "so" to say.' }
const REFUSAL = { code: 'MalformedDetail', message: 'Detail is malformed.' }

/** Takes a fresh or scheduled row through the steps that lead to `state`. */
export async function liveThrough(state: RowState, life: RowLife): Promise<void> {
  switch (state) {
    case 'fresh':
    case 'scheduled':
      return
    case 'handedOver':
      return life.settle({ kind: 'postponed', error: FAILURE })
    case 'claimed':
      return life.claim()
    case 'backingOff':
      await life.settle({ kind: 'attempt-failed', error: FAILURE })
      await life.claim()
      return life.settle({ kind: 'attempt-failed', error: FAILURE })
    case 'noticeOwed':
      return life.settle({ kind: 'rejected', error: REFUSAL }, { isNoticeOwed: true })
    case 'dead':
      // The row dies twice, so that it has a history.
      await life.settle({ kind: 'rejected', error: REFUSAL })
      await life.redrive()
      await life.claim()
      return life.settle({ kind: 'rejected', error: REFUSAL })
    case 'redriven':
      await life.settle({ kind: 'rejected', error: REFUSAL })
      return life.redrive()
    case 'published':
      return life.settle({ kind: 'published' })
    case 'archivable':
      return life.settle({ kind: 'published' }, { isArchived: true })
  }
}
