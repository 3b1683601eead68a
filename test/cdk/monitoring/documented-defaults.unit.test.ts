import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { monitoringSettings } from '../../../lib/cdk/monitoring/monitoring-props.js'
import { setUpOutboxStack } from '../../support/cdk/outbox-stack.js'
import { documentedProps } from '../documented-props.js'

const { documented, interfaces, optional } = documentedProps(
  new URL('../../../lib/cdk/monitoring/', import.meta.url),
)
const settings = monitoringSettings({ outbox: setUpOutboxStack().outbox })
const docs = documented('MonitoringProps')

it.each<[string, string, unknown, unknown]>([
  ['topic', '- alarms change state, but notify nobody', settings.topic, undefined],
  ['notifyWhenOk', 'false', settings.notifyWhenOk, false],
  ['dashboard', 'false', settings.dashboard, false],
  [
    'oldestPendingAge',
    '- 5 minutes, or twice `sweeper.interval` if that is longer',
    settings.oldestPendingAge.toMinutes(),
    5,
  ],
  [
    'iteratorAge',
    '- 5 minutes, or half of `relay.maxRecordAge` if that is shorter',
    settings.iteratorAge.toMinutes(),
    5,
  ],
  ['handedOver', '100', settings.handedOver, 100],
  ['lasting', 'Duration.minutes(15)', settings.lasting.toMinutes(), 15],
])('%s', (name, text, actual, expected) => {
  expect(docs.get(name)).toBe(text)
  expect(actual).toEqual(expected)
})

it('of every optional property', () => {
  expect([...docs.keys()]).toEqual(optional)
  expect(interfaces).toEqual(['MonitoringProps', 'OutboxMonitoringProps'])
})

it('those that depend on another setting keep to the relation', () => {
  const { outbox } = setUpOutboxStack({
    sweeper: { interval: Duration.minutes(10) },
    relay: { maxRecordAge: Duration.minutes(3) },
  })
  const depending = monitoringSettings({ outbox })
  expect(depending.oldestPendingAge.toMinutes()).toBe(20)
  expect(depending.iteratorAge.toSeconds()).toBe(90)
})
