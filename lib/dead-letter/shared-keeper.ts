import { type KeeperEnvironment, parseKeeperEnvironment, type SharedKeeperInput } from '../environment.js'
import { OutboxError } from '../errors.js'
import { type Allowance, MAX_LEFT_IN_QUEUE } from './keeper.js'

/**
 * One run of a keeper that several consumers share. They are served side by side, so that a flooded or
 * denied queue holds up no other.
 *
 * @param keep does the work of one consumer's own keeper
 * @throws an error that names each consumer whose work is left undone, once the others are done
 */
export async function keepAll(
  input: Partial<SharedKeeperInput> | null,
  keep: (consumer: KeeperEnvironment, allowance: Allowance) => Promise<void>,
): Promise<void> {
  if (!input?.consumers?.length)
    throw new OutboxError(
      'INVALID_CONFIGURATION',
      'Expected `consumers` in the event. To run this keeper by hand, pass it the input of its KeeperSchedule',
      { path: 'consumers' },
    )
  const allowance = { left: MAX_LEFT_IN_QUEUE }
  const failures: string[] = []
  await Promise.all(
    input.consumers.map(async ({ name, variables }) => {
      try {
        await keep(parseKeeperEnvironment(variables), allowance)
      } catch (error) {
        failures.push(`Could not keep the dead letters of the consumer ${name}. ${String(error)}`)
      }
    }),
  )
  if (failures.length > 0) throw new Error(failures.join('\n'))
}
