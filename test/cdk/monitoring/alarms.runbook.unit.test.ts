import { Key } from 'aws-cdk-lib/aws-kms'
import { describe, expect, it } from 'vitest'
import { alarmsOf, descriptionText, setUpMonitoredStack } from '../../support/cdk/monitored-stack.js'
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
      verify: true,
      customEventBus: true,
      migration: 'listen',
      encryptionKey: new Key(stack, 'Key'),
      monitoring: { alarms: 'all' },
    }),
    {
      env: { region: 'eu-west-1' },
    },
  ).template(),
)

it('the runbook has exactly one section for each alarm', () => {
  expect([...sections.keys()].sort()).toEqual([...alarms.keys()].sort())
})

describe.each([...alarms])('the alarm %s', (name, { AlarmDescription: description }) => {
  it('has a description with its meaning, a command, and a link to its section', () => {
    const text = descriptionText(description)
    expect(text).toMatch(
      /^(events|verify)-/.test(name)
        ? /^[A-Z][^.]+\. Its log .+\. Run `aws logs tail [^`]+`\. A good run .+\. docs\S+$/
        : /^[A-Z][^.]+\. Run `npx outbox [^`]+ --stack Shop`\. (Log: `[^`]+`\. (To see the events, add `[^`]+`\. )?)?(A new consumer's [^`]+`[^`]+`\. )?docs\S+$/,
    )
    expect(text.endsWith(` docs/operations.md#${name}`)).toBe(true)
    expect(text.includes('Log: ')).toBe(/^(consumer|keeper|subscriber)-/.test(name))
  })

  it('has a section with Meaning, Look, Fix and Fixed when', () => {
    const labels = [...(sections.get(name) ?? '').matchAll(/^- \*\*(.+?):\*\* /gm)].map(([, label]) => label)
    expect(labels).toEqual(['Meaning', 'Look', 'Fix', 'Fixed when'])
  })
})
