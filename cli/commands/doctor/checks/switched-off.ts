// Finds the parts that someone has switched off by hand. They write no log, so only this can explain their alarms.

import { isDeepStrictEqual } from 'node:util'
import { GetFunctionConcurrencyCommand } from '@aws-sdk/client-lambda'
import { HEARTBEAT } from '../../../../lib/telemetry/names.js'
import { parseJson } from '../../../../lib/util/json.js'
import { ignoreDenials } from '../../denied-reads.js'
import { awsCommand } from '../../printed-command.js'
import type { AwsClients } from '../../shared/aws/clients.js'
import { outboxBuses } from '../../shared/aws/outbox-buses.js'
import { type Answer, type Check, warning } from '../check.js'
import type { ConsumerContext, DoctorContext } from '../context.js'
import { suggestEnableRule } from './connections.js'

/** Reports nothing while every function may run. A consumer is checked only if messages wait for it. */
export const blockedFunctions: Check<ConsumerContext & Partial<Pick<DoctorContext, 'outbox'>>> = {
  name: 'concurrency',
  run: async ({ clients, outbox, consumers }) => {
    // The check `consumers` says why they cannot be listed.
    const { read = [] } = (await consumers().catch(() => undefined)) ?? {}
    const answers = [
      ...(await checkConcurrency(clients, 'The relay', outbox?.relayFunctionName)),
      ...(await checkConcurrency(clients, 'The sweeper', outbox?.sweeperFunctionName)),
    ]
    for (const { status } of read)
      if (status.waiting) answers.push(...(await checkConcurrency(clients, status.name, status.functionName)))
    return answers
  },
}

async function checkConcurrency(
  { lambda }: AwsClients,
  subject: string,
  functionName: string | null | undefined,
): Promise<Answer[]> {
  if (!functionName) return []
  // `grantOperate` alone does not allow this call. Other checks still report what the blocked function leaves undone.
  const limit = await ignoreDenials(() =>
    lambda.send(new GetFunctionConcurrencyCommand({ FunctionName: functionName })),
  ).catch(() => undefined)
  if (limit?.ReservedConcurrentExecutions !== 0) return []
  return [
    warning(
      `${subject} cannot run, because its reserved concurrency is 0`,
      `raise that limit, or remove it with \`${awsCommand(`lambda delete-function-concurrency --function-name ${functionName}`)}\``,
    ),
  ]
}

/** Reports nothing while the rule is enabled, or if the outbox has none. */
export const heartbeatRule: Check = {
  name: 'heartbeat rule',
  run: async ({ outbox, rules }) => {
    const { classic } = outboxBuses(outbox)
    if (classic === undefined) return []
    const pattern = {
      source: [HEARTBEAT.source],
      'detail-type': [HEARTBEAT.detailType],
      detail: { outbox: [outbox.name] },
    }
    // The check `consumers` says why they cannot be listed.
    return (await rules().catch(() => []))
      .filter(
        ({ State, EventPattern }) =>
          State === 'DISABLED' && isDeepStrictEqual(parseJson(EventPattern), pattern),
      )
      .map(({ Name = '' }) =>
        warning(
          `${Name} is disabled, so the alarm no-heartbeat fires even while the sweeper runs`,
          suggestEnableRule(Name, classic),
        ),
      )
  },
}
