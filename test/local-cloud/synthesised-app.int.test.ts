import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { LocalCloud } from '../../local/cloud/index.js'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
import { WRITTEN_PAGES } from '../support/docs/pages.js'
import { shellCommands } from '../support/docs/shell.js'

/** The example app as `npm run synth` wrote it. */
const ASSEMBLY = 'cdk.out'

let cloud: LocalCloud

beforeAll(async () => {
  cloud = await startEnforcedCloud({ assembly: ASSEMBLY })
})

afterAll(() => cloud?.stop())

function successfulCalls(functionPath: string, operation: string): number {
  const name = cloud.logicalId(functionPath)
  return cloud
    .calls()
    .filter(
      (call) => call.caller.name === name && call.operation === operation && call.errorCode === undefined,
    ).length
}

describe('the synthesised example app', () => {
  it('creates every resource, and skips none', async () => {
    const template = JSON.parse(await readFile(`${ASSEMBLY}/Orders.template.json`, 'utf8'))
    for (const logicalId of Object.keys(template.Resources)) expect(cloud.physicalId(logicalId)).not.toBe('')
    expect(cloud.warnings().filter((warning) => warning.startsWith('Skipped'))).toEqual([])
  })

  it('accepts an order at its function URL, and delivers the event to the audit consumer', async () => {
    const order = {
      customerId: 'customer 🎉',
      currency: 'EUR',
      lines: [{ sku: 'book', quantity: 1, priceCents: 990 }],
    }
    const audited = new Promise<void>((resolve) => {
      cloud.listen({
        onCall: () => {
          if (successfulCalls('Orders/Audit/Function', 'UpdateItem') > 0) resolve()
        },
      })
    })
    const response = await fetch(
      new URL('orders', cloud.attribute('Orders/OrdersApi/FunctionUrl', 'FunctionUrl')),
      {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(order),
      },
    )
    expect(response.status).toBe(201)
    const { eventId } = (await response.json()) as { eventId: string }
    const { envelope, detailText } = await cloud.waitForEvent(({ detailText }) =>
      detailText.includes(eventId),
    )
    expect(envelope).toMatchObject({ source: 'orders', 'detail-type': 'OrderPlaced' })
    expect(JSON.parse(detailText)).toMatchObject({
      metadata: { eventId },
      data: { customerId: order.customerId },
    })
    await audited
  })

  it('records each function as a separate caller', () => {
    const callers = new Set(cloud.calls().map(({ caller }) => `${caller.kind} ${caller.name}`))
    const functions = ['Orders/OrdersApi', 'Orders/Outbox/Relay', 'Orders/Audit/Function'].map(
      (path) => `function ${cloud.logicalId(path)}`,
    )
    expect([...callers]).toEqual(expect.arrayContaining([...functions, 'service events.amazonaws.com']))
  })

  it('responds with success to the curl commands in the docs', async () => {
    const url = cloud.outputs['Orders']?.['OrdersUrl']
    const requests = WRITTEN_PAGES.flatMap((page) =>
      shellCommands(page).filter(({ command }) => /^curl .*\$\{ORDERS_URL\}/.test(command)),
    )
    expect(requests.length).toBeGreaterThan(1)
    // Makes curl fail, and print the response, on an error status.
    const strictCurl = 'curl() { command curl --fail-with-body --no-progress-meter "$@"; }'
    for (const { command } of requests)
      await promisify(execFile)('bash', ['-ec', `${strictCurl}\n${command}`], {
        env: { ...process.env, ORDERS_URL: url },
      })
  })
})
