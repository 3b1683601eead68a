import { ignoreDenials } from '../../denied-reads.js'
import { inlineCommand } from '../../printed-command.js'
import { printable, shellWord } from '../../text.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { createDeployment } from '../deployment/deployment.js'
import { findConsumers } from '../deployment/find-consumers.js'

/**
 * For a command that found nothing in the outbox: the event may be dead or retrying at a consumer. Returns no line if
 * there are no consumers, or if they cannot be listed.
 */
export async function consumerHints(
  clients: AwsClients,
  outbox: OutboxResources,
  status?: string,
): Promise<string[]> {
  const found = await ignoreDenials(() => findConsumers(createDeployment(clients, outbox))).catch(
    () => undefined,
  )
  const { routes = [], unread = [] } = found ?? {}
  if (routes.length + unread.length === 0) return []
  const [only] = routes.length === 1 && unread.length === 0 ? routes : []
  const flag = `--consumer ${only === undefined ? '<name>' : shellWord(only.name)}`
  const advice =
    status === 'retrying'
      ? `A consumer's failing events are not in the outbox. List them with ${inlineCommand(`list ${flag} --status retrying`)}.`
      : `A consumer's dead letters are not in the outbox. List them with ${inlineCommand(`list ${flag} --status dead`)}, ` +
        `and pass ${flag} to \`show\`, \`redrive\` or \`drop\`.`
  return [
    printable(only === undefined ? `${advice} ${inlineCommand('status')} names the consumers.` : advice),
  ]
}

/** What to do before a letter with the reason `GapNotFilled` is redriven. */
export function gapAdvice(consumer: string): string {
  return (
    'A GapNotFilled letter dies again while an earlier event is missing. Redrive that event, or if it will never come, ' +
    `first run ${inlineCommand(`skip <Type/id> --consumer ${shellWord(consumer)} --to <version>`)}.`
  )
}
