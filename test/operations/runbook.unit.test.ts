import { Key } from 'aws-cdk-lib/aws-kms'
import { describe, expect, it } from 'vitest'
import { CONSUMER_METRIC, LOG_KEYS, METRIC } from '../../lib/telemetry/names.js'
import { type AlarmProperties, alarmsOf, setUpMonitoredStack } from '../support/cdk/monitored-stack.js'
import { readOtherProcedures, readRunbook } from '../support/docs/runbook.js'
import {
  CONNECTIONS,
  CONSUMERS,
  DEAD_LETTERS,
  DELIVERY,
  NO_ALARM,
  PROCEDURES,
  RECONNECT_STREAM,
  REPAIRS,
  SERVICE_ALARMS,
  SERVICE_PROCEDURES,
  STREAM_FUNCTION,
  SWEEPS,
} from './headings.js'

const sections = readRunbook()
const RESTORES: readonly string[] = [...REPAIRS, RECONNECT_STREAM]
const procedures = [
  ...sections.filter(({ chapter, heading }) => chapter === 'Procedures' && heading !== chapter),
  ...readOtherProcedures().filter(({ heading }) => RESTORES.includes(heading)),
]
const template = setUpMonitoredStack(
  (stack) => ({
    archive: true,
    verify: true,
    encryptionKey: new Key(stack, 'Key'),
    monitoring: { alarms: 'all' },
  }),
  { env: { region: 'eu-west-1' } },
).template()
const resources: Readonly<Record<string, { readonly Type: string; readonly DeletionPolicy?: string }>> =
  template.toJSON()['Resources']
const inlineCode = sections.flatMap(({ text }) =>
  [...text.matchAll(/`([^`\n]+)`/g)].map(([, code = '']) => code),
)

const tested: readonly string[] = [
  NO_ALARM,
  STREAM_FUNCTION,
  ...DELIVERY,
  ...SWEEPS,
  ...DEAD_LETTERS,
  ...CONSUMERS,
  ...CONNECTIONS,
  ...SERVICE_ALARMS,
  ...SERVICE_PROCEDURES,
  ...PROCEDURES,
]

it('each runbook section that has commands belongs to exactly one integration test', () => {
  const withCommands = sections.filter(({ commands }) => commands.length > 0).map(({ heading }) => heading)
  expect(tested.filter((heading) => withCommands.includes(heading)).sort()).toEqual(withCommands.toSorted())
  expect(tested.filter((heading) => !sections.some((section) => section.heading === heading))).toEqual([])
})

it('each alarm has an integration test that raises it', () => {
  expect([...alarmsOf(template).keys()].filter((alarm) => !tested.includes(alarm))).toEqual([])
})

it('each procedure has the parts When, Steps, It worked when and Side effects', () => {
  expect(procedures.map(({ heading }) => heading).sort()).toEqual(
    [...SERVICE_PROCEDURES, ...CONNECTIONS, ...PROCEDURES, ...RESTORES].sort(),
  )
  for (const { heading, text } of procedures)
    expect([heading, ...[...text.matchAll(/^- \*\*(.+?):\*\* /gm)].map(([, label]) => label)]).toEqual([
      heading,
      'When',
      'Steps',
      'It worked when',
      'Side effects',
    ])
})

it('each procedure says whose stack to pass', () => {
  const silent = procedures.filter(({ text }) => text.includes('<stack>') && !text.includes('`<stack>` is '))
  expect(silent.map(({ heading }) => heading)).toEqual([])
})

describe('the runbook', () => {
  const RESOURCE =
    /^(consumer )?([A-Z]\w*(Queue|Rule|Bus|Mapping|Logs|Schedule|Bucket)|Queue|Relay|Sweeper|Redrive|Table|Archive)( ARN)?$/
  const AWS_METRICS = metricsOf([...alarmsOf(template).values()])
  const OUTBOX_METRICS = new Set<string>([...Object.values(METRIC), ...Object.values(CONSUMER_METRIC)])

  it('names only resources that are in the template', () => {
    const words = [
      ...inlineCode.filter((code) => RESOURCE.test(code)),
      ...sections.flatMap(({ text }) => [...text.matchAll(/<([^<>\n]+)>/g)].map(([, name = '']) => name)),
    ].filter((word) => RESOURCE.test(word))
    expect(words).toEqual(expect.arrayContaining(['Relay', 'KeeperSchedule', 'RelayFailureQueue']))
    const ids = Object.keys(resources)
    const isInTemplate = (word: string): boolean => {
      const [, consumer = '', name = ''] = RESOURCE.exec(word) ?? []
      const owner = consumer === '' ? 'Outbox\\w*' : 'OutboxShipping'
      return ids.some((id) => new RegExp(`^${owner}?${name}([0-9A-F]{8})?$`).test(id))
    }
    expect(words.filter((word) => !isInTemplate(word))).toEqual([])
  })

  it('names only metrics that the outbox emits or that an alarm watches', () => {
    const METRIC_LIKE = /^(Events|Records|Redrives|Sweeps|Notices|Messages|Marks|Oldest|Dead)[A-Z]\w+$/
    const otherMetrics = ['Errors', 'Invocations', 'IteratorAge', 'MatchedEvents', 'Outages', 'ArchiveDelay']
    const named = inlineCode.filter(
      (code) => (METRIC_LIKE.test(code) && !RESOURCE.test(code)) || otherMetrics.includes(code),
    )
    expect(new Set(named)).toContain('EventsPending')
    const known = (name: string) =>
      OUTBOX_METRICS.has(name) || AWS_METRICS.has(name) || name === 'Invocations'
    expect(named.filter((name) => !known(name))).toEqual([])
  })

  it('filters logs only by fields that the functions log', () => {
    const fields = sections.flatMap(({ text }) =>
      [...text.matchAll(/\{ \$\.(\w+) = /g)].map(([, key]) => key),
    )
    expect(fields).toContain('correlationId')
    // The logger adds `level` itself.
    expect(fields.filter((key) => !['level', ...LOG_KEYS].includes(key ?? ''))).toEqual([])
  })

  it("can copy the table's policy unchanged to a restored table, because no statement names the table", () => {
    const [table] = Object.entries(template.findResources('AWS::DynamoDB::GlobalTable')).filter(([id]) =>
      id.startsWith('OutboxTable'),
    )
    const statements: { Resource: unknown }[] =
      table?.[1]['Properties'].Replicas[0].ResourcePolicy.PolicyDocument.Statement
    expect(new Set(statements.map(({ Resource }) => Resource))).toEqual(new Set(['*']))
  })

  it('lists exactly the resources that are retained when an outbox is removed', () => {
    const text = sections.find(({ heading }) => heading === 'Remove an outbox')?.text ?? ''
    const [, named = ''] = /These resources are kept[^:]*:([\s\S]*?)\n- /.exec(text) ?? []
    const words = new Set([...named.matchAll(/`([A-Z]\w+)`/g)].map(([, word = '']) => word))
    const retained = Object.entries(resources)
      .filter(([id, { DeletionPolicy: policy }]) => policy === 'Retain' && id.startsWith('Outbox'))
      .map(([id]) => id.replace(/^Outbox(Shipping)?/, '').replace(/[0-9A-F]{8}$/, ''))
    expect([...words].sort()).toEqual([...new Set(retained)].sort())
  })
})

/** The names of the metrics that these alarms watch. */
function metricsOf(alarms: readonly AlarmProperties[]): ReadonlySet<string> {
  return new Set(
    alarms.flatMap(({ MetricName: name, Metrics: metrics = [] }) => [
      ...(name === undefined ? [] : [name]),
      ...metrics.flatMap(({ MetricStat: stat }) => stat?.Metric.MetricName ?? []),
    ]),
  )
}
