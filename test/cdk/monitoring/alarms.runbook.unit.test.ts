import { Key } from 'aws-cdk-lib/aws-kms'
import { describe, expect, it } from 'vitest'
import { alarmsOf, setUpMonitoredStack } from '../../support/cdk/monitored-stack.js'
import { readRunbook } from '../../support/docs/runbook.js'

/** The runbook's section for each alarm. Its heading is the alarm's name, and also its anchor. */
const sections = new Map(
  readRunbook()
    .filter(({ heading, chapter }) => chapter.startsWith('Alarms of ') && heading !== chapter)
    .map(({ heading, text }) => [heading, text] as const),
)

const alarms = alarmsOf(
  setUpMonitoredStack(
    (stack) => ({
      archive: true,
      customEventBus: true,
      migration: 'listen',
      encryptionKey: new Key(stack, 'Key'),
    }),
    {
      env: { region: 'eu-west-1' },
    },
    true,
  ).template(),
)

it('the runbook has exactly one section for each alarm', () => {
  expect([...sections.keys()].sort()).toEqual([...alarms.keys()].sort())
})

describe.each([...alarms])('the alarm %s', (name, { AlarmDescription: description }) => {
  it('has a one-sentence description that links to its section', () => {
    expect(description).toMatch(/^[A-Z][^.]+\. docs\/operations\.md#[a-z-]+$/)
    expect(description.endsWith(`#${name}`)).toBe(true)
  })

  it('has a section with Meaning, Look, Fix and Fixed when', () => {
    const labels = [...(sections.get(name) ?? '').matchAll(/^- \*\*(.+?):\*\* /gm)].map(([, label]) => label)
    expect(labels).toEqual(['Meaning', 'Look', 'Fix', 'Fixed when'])
  })
})
