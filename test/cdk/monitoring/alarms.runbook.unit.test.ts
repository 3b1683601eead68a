import { Key } from 'aws-cdk-lib/aws-kms'
import { describe, expect, it } from 'vitest'
import { alarmsOf, setUpMonitoredStack } from '../../support/cdk/monitored-stack.js'
import { readRunbook } from '../../support/docs/runbook.js'

/** The text below each heading of an alarm, which is an anchor as it is. */
const paragraphs = new Map(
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

it('each alarm has its paragraph, and each paragraph its alarm', () => {
  expect([...paragraphs.keys()].sort()).toEqual([...alarms.keys()].sort())
})

describe.each([...alarms])('%s', (name, { AlarmDescription: description }) => {
  it('says in one sentence what it means, and where its paragraph is', () => {
    expect(description).toMatch(/^[A-Z][^.]+\. docs\/operations\.md#[a-z-]+$/)
    expect(description.endsWith(`#${name}`)).toBe(true)
  })

  it('has a paragraph that says what to do', () => {
    const labels = [...(paragraphs.get(name) ?? '').matchAll(/^- \*\*(.+?):\*\* /gm)].map(
      ([, label]) => label,
    )
    expect(labels).toEqual(['Meaning', 'Look', 'Fix', 'Fixed when'])
  })
})
