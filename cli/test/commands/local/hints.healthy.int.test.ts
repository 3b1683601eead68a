import { LocalCloud, loadIamSimulator } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { runCli } from '../../../../test/support/cli/run-cli.js'
import { printHints } from '../../../commands/local/hint-lines.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'
import { findRequests, RequestSender } from '../../../console/actions/sample-requests.js'
import { Denials } from '../../../console/watch/denials.js'
import { signIn } from '../set-up.js'

it('has no hint and no denial for the orders example, whose buttons work with IAM', async () => {
  const denials = new Denials(await loadIamSimulator())
  const cloud = await LocalCloud.start({ assembly: 'cdk.out', authoriser: denials.authoriser })
  onTestFinished(() => cloud.stop())
  const { endpoint, region, clientConfig } = cloud
  const clients = awsClients({ region, endpointUrl: endpoint, credentials: clientConfig.credentials })
  onTestFinished(() => clients.close())
  const hints: string[] = []
  await printHints(cloud, (line) => hints.push(line))

  const requests = await findRequests(clients, cloud, expect.unreachable)
  const sender = new RequestSender(cloud, requests)
  for (const request of requests.slice(0, 2)) await sender.send(request)
  await cloud.waitForEvent(({ envelope }) => envelope['detail-type'] === 'OrderPlaced')
  await cloud.quiet()
  await signIn(cloud)
  const { out } = await runCli([
    'doctor',
    '--stack',
    'Orders',
    '--endpoint-url',
    endpoint,
    '--region',
    region,
  ])

  expect(out).toContain('0 problems')
  expect(out).not.toContain('does not get')
  expect({ hints, denials: denials.all }).toEqual({ hints: [], denials: [] })
})
