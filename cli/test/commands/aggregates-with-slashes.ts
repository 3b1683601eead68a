import { defineEvent, Outbox } from 'serverless-outbox'
import { expect } from 'vitest'
import { z } from 'zod'
import type { KeyNames } from '../../../lib/environment.js'
import type { CliCloudSetup } from '../../../test/support/cli/cli-cloud.js'
import { runCli } from '../../../test/support/cli/run-cli.js'

/** Checks that `--aggregate` accepts what `outbox list` prints, wherever the slashes are. */
export async function findsAggregatesWithSlashes(
  { tableName, documents }: CliCloudSetup,
  keys: KeyNames,
  flags: readonly string[],
): Promise<void> {
  const outbox = new Outbox({ tableName, source: 'shop', client: documents, keys })
  const availableAt = new Date(Date.now() + 86_400_000)
  for (const [aggregateType, aggregateId] of [
    ['shop/Order', '42'],
    ['File', 'a/b'],
    ['shop/File', 'a/b'],
  ] as const) {
    const event = defineEvent('Noted', { version: 1, aggregateType, schema: z.object({}) }).create({
      aggregateId,
      data: {},
      availableAt,
    })
    await outbox.transact((tx) => tx.publish(event))
    for (const command of [
      ['list', '--status', 'scheduled'],
      ['show', event.eventId],
    ]) {
      const { out } = await runCli([...command, '--aggregate', `${aggregateType}/${aggregateId}`, ...flags])
      expect(out).toContain(event.eventId)
    }
  }
  expect((await runCli(['list', '--aggregate', 'shop/Order/none', ...flags])).error).toContain('%2F')
}
