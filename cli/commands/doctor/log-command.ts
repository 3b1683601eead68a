import { GetFunctionConfigurationCommand } from '@aws-sdk/client-lambda'
import { ignoreDenials } from '../denied-reads.js'
import { awsCommand, targetedLocalCloud } from '../printed-command.js'
import type { AwsClients } from '../shared/aws/clients.js'
import { shellWord } from '../text.js'

/**
 * Says how to read a function's log. It is undefined if the function is unknown or cannot be read,
 * so that a finding is still reported without it.
 *
 * @param filter a filter pattern of CloudWatch Logs
 */
export async function suggestLogCommand(
  clients: AwsClients,
  functionName: string | null | undefined,
  filter?: string,
): Promise<string | undefined> {
  if (!functionName) return undefined
  const fn = await ignoreDenials(() =>
    clients.lambda.send(new GetFunctionConfigurationCommand({ FunctionName: functionName })),
  ).catch(() => undefined)
  if (fn === undefined) return undefined
  const group = shellWord(fn.LoggingConfig?.LogGroup ?? `/aws/lambda/${functionName}`)
  const flag = filter === undefined ? '' : ` --filter-pattern ${shellWord(filter)}`
  return formatLogCommand(`logs tail ${group} --since 1h${flag}`)
}

/** The command in backticks, except for a local cloud, which has no CloudWatch Logs. @param words what follows `aws` */
export function formatLogCommand(words: string): string {
  return targetedLocalCloud() === undefined
    ? `\`${awsCommand(words)}\``
    : "read the logs in the local cloud's terminal"
}
