import { SchedulerClient } from '@aws-sdk/client-scheduler'
import { sweeperSwitch } from '../../commands/pause/switches.js'
import type { SwitchRequest } from './protocol.js'

const scheduler = new SchedulerClient()

/** Switches with the same code as `outbox pause` and `outbox resume`. */
export async function switchSchedule({ name, goal }: SwitchRequest): Promise<boolean> {
  const { read, turn } = sweeperSwitch({ scheduler }, { Name: name, GroupName: 'default' }, undefined)
  if ((await read()) !== goal) await turn(goal)
  return (await read()) === goal
}
