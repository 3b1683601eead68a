// Finds two ways to lose events in a table that several apps share. No app's synth can see them.

import { listRelayNames } from '../../shared/aws/mappings.js'
import { describeNamesakes, RENAME_NAMESAKE } from '../../shared/consumers/namesakes.js'
import { type Check, problem } from '../check.js'
import type { ConsumerContext } from '../context.js'

/** Reports nothing while the table has one outbox. A paused outbox counts too, because it can be resumed. */
export const otherOutboxes: Check = {
  name: 'other outboxes',
  run: async ({ clients, table }) => {
    // The check `table` says why it cannot be read.
    const { LatestStreamArn: EventSourceArn } = (await table().catch(() => undefined)) ?? {}
    if (EventSourceArn === undefined) return []
    const names = await listRelayNames(clients, EventSourceArn)
    if (names.length < 2) return []
    return problem(
      `The table has ${names.length} outboxes, and each can send another's events to its own bus. Their relays are ${names.join(' and ')}`,
      'give each outbox its own table; see docs/writing.md#a-table-that-several-apps-share',
    )
  },
}

/** Reports nothing while each consumer has its own inbox. */
export const sharedInboxes: Check<ConsumerContext> = {
  name: 'shared inbox',
  run: async ({ consumers }) => {
    // The check `consumers` says why they cannot be read.
    const { read = [] } = (await consumers().catch(() => undefined)) ?? {}
    return describeNamesakes(read.flatMap(({ consumer }) => consumer ?? [])).map((what) =>
      problem(what, RENAME_NAMESAKE),
    )
  },
}
