import { App, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { CONSUMER_METRIC, METRIC } from '../../../lib/telemetry/names.js'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { audit } from '../../support/cdk/defined-consumer.js'
import { setUpMonitoredStack } from '../../support/cdk/monitored-stack.js'

interface Widget {
  readonly type: string
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
  readonly properties: {
    readonly title: string
    readonly alarms?: readonly unknown[]
    readonly metrics?: readonly (readonly unknown[])[]
  }
}

/** Returns the dashboard's widgets. Values that are only known at deployment become the word `token`. */
function widgetsOf(template: Template): readonly Widget[] {
  const [dashboard] = Object.values(template.findResources('AWS::CloudWatch::Dashboard'))
  const { DashboardBody: body, ...others } = dashboard?.['Properties'] ?? {}
  // The dashboard must have no name. Names are global, so one stack in two Regions would use it twice.
  expect(others).toEqual({})
  const parts: readonly unknown[] = body['Fn::Join'][1]
  const text = parts.map((part) => (typeof part === 'string' ? part : 'token')).join('')
  return JSON.parse(text).widgets
}

const { template, outbox, consumer } = setUpMonitoredStack(() => ({
  archive: true,
  monitoring: { dashboard: true, alarms: 'all' },
}))

const widgets = widgetsOf(template())

const titles = widgets.map(({ properties }) => properties.title)

describe('the dashboard', () => {
  it("shows the state of all the outbox's alarms at the top", () => {
    expect(widgets[0]).toMatchObject({ type: 'alarm', y: 0, properties: { title: outbox.outboxName } })
    expect(widgets[0]?.properties.alarms).toHaveLength(21)
  })

  it('orders its rows the way events flow', () => {
    const order = [
      'Waiting',
      'Relay',
      'Bus',
      'Sweeper',
      'Dead letters',
      'Notices',
      'Consumers',
      'Redrive',
      'Table',
      'Index',
      'Archive',
    ]
    const parts = titles.slice(1).map((title) => title.replace(/:.*$/, ''))
    expect([...new Set(parts)]).toEqual(order)
    const ys = widgets.map(({ y }) => y)
    expect(ys).toEqual(ys.toSorted((a, b) => a - b))
  })

  it('fills the screen without overlaps', () => {
    const cells = widgets.flatMap(({ x, y, width, height }) =>
      Array.from(
        { length: width * height },
        (_, place) => `${x + (place % width)},${y + Math.floor(place / width)}`,
      ),
    )
    expect(new Set(cells).size).toBe(cells.length)
    expect(Math.max(...widgets.map(({ x, width }) => x + width))).toBe(24)
    expect(Math.max(...widgets.map(({ y, height }) => y + height))).toBeLessThanOrEqual(28)
  })

  it('shows every outbox metric, three consumer metrics, and no unknown metric', () => {
    const shown = widgets
      .flatMap(({ properties }) => properties.metrics ?? [])
      .filter(([namespace]) => namespace === 'ServerlessOutbox')
    const ofOutbox = shown.filter(([, , , service]) => service === outbox.outboxName).map(([, name]) => name)
    const ofConsumer = shown
      .filter(([, , , service]) => service === consumer.consumerName)
      .map(([, name]) => name)
    const onlyOnCustomBus = [METRIC.deduplicated, METRIC.heartbeats]
    expect([...new Set(ofOutbox), ...onlyOnCustomBus].sort()).toEqual(Object.values(METRIC).sort())
    expect(ofConsumer).toEqual([CONSUMER_METRIC.handled, CONSUMER_METRIC.duplicate, CONSUMER_METRIC.failed])
    expect(ofOutbox.length + ofConsumer.length).toBe(shown.length)
  })

  it('has no row for consumers if there are none', () => {
    const stack = new Stack(new App(), 'Shop')
    new TransactionalOutbox(stack, 'Outbox', { monitoring: { dashboard: true } })
    const found = widgetsOf(Template.fromStack(stack))
    expect(found.map(({ properties }) => properties.title).join()).not.toContain('Consumers')
    expect(Math.max(...found.map(({ y, height }) => y + height))).toBe(3 + 4 * 5)
  })

  it("shows only the handler's metrics for a consumer in another stack", () => {
    const app = new App()
    const shop = new Stack(app, 'Shop')
    const shipping = new Stack(app, 'Shipping')
    const shared = new TransactionalOutbox(shop, 'Outbox', { monitoring: { dashboard: true } })
    shared.addConsumer(audit, { scope: shipping, handler: handlerFunction(shipping) })
    const rows = widgetsOf(Template.fromStack(shop)).filter(({ properties }) =>
      properties.title.startsWith('Consumers'),
    )
    expect(rows).toMatchObject([
      { width: 24, properties: { title: 'Consumers: handled, duplicates, failed' } },
    ])
  })
})
