// Runs three samples of the pages: a lane for bulk work, a view of readings, and a daily job. Every event arrives twice.

import {
  ContextAttribute,
  Schedule,
  ScheduleExpression,
  ScheduleTargetInput,
} from 'aws-cdk-lib/aws-scheduler'
import { LambdaInvoke } from 'aws-cdk-lib/aws-scheduler-targets'
import { defineConsumer } from 'serverless-outbox'
import { expect, it } from 'vitest'
import { bulkMail, customerJoined, readingTaken, urgentMail } from '../docs/consumer-page-events.js'
import { runSample, sampleWith } from '../docs/stack-samples.js'
import { setUpBadWeekend } from './bad-weekend.js'
import { addGuideStack, pageFunction } from './guide-stack.js'

const SCHEDULED = 'docs/scheduled-events.md'
const SCHEDULER = { ContextAttribute, LambdaInvoke, Schedule, ScheduleExpression, ScheduleTargetInput }
const IMPORTS = `import { createConsumer, defineConsumer, Outbox } from 'serverless-outbox'
import { bulkMail, dayStarted, readingTaken, urgentMail } from '../docs/consumer-page-events.js'
`

const weekend = await setUpBadWeekend((app, providerUrl) => {
  const { stack, outbox, table } = addGuideStack(app)

  const mailer = (name: string): unknown =>
    pageFunction(
      stack,
      name,
      `${IMPORTS}export const handler = createConsumer(${name}, {
        CustomerJoined: ({ aggregateId }) =>
          fetch('${providerUrl}/mails', { method: 'POST', body: JSON.stringify({ reference: '${name} ' + aggregateId }) }),
      })`,
    )
  runSample(stack, sampleWith('docs/consumers.md', 'addConsumer(bulkMail'), {
    outbox,
    bulkMail,
    urgentMail,
    bulkFunction: mailer('bulkMail'),
    urgentFunction: mailer('urgentMail'),
  })

  const view = IMPORTS + sampleWith('docs/ordering.md', 'latestHandler')
  const handler = pageFunction(stack, 'Latest', view, 'latestHandler')
  const latest = defineConsumer('Latest', { events: [readingTaken], effects: 'transaction' })
  outbox.addConsumer(latest, { handler, inbox: { table } })
  table.grantReadWriteData(handler)

  const dayFunction = pageFunction(stack, 'Day', IMPORTS + sampleWith(SCHEDULED, 'startDay'), 'startDay')
  // `sampleWith` removes only the first line of an import that has several.
  const schedule = sampleWith(SCHEDULED, 'new Schedule(')
  runSample(stack, schedule.slice(schedule.indexOf('new Schedule(')), { ...SCHEDULER, outbox, dayFunction })
})
const { cloud, provider } = weekend

it("each event goes to exactly one of the page's two lanes, even if it names none", async () => {
  await weekend.publish(
    customerJoined,
    { aggregateId: 'imported', data: {}, context: { lane: 'bulk' } },
    { aggregateId: 'other-lane', data: {}, context: { lane: 'web' } },
    { aggregateId: 'no-lane', data: {}, context: { tenant: 'acme' } },
    { aggregateId: 'no-context', data: {} },
  )
  const mails = provider.effects('mails').map(({ reference }) => reference)
  expect(mails.toSorted()).toEqual([
    'bulkMail imported',
    'urgentMail no-context',
    'urgentMail no-lane',
    'urgentMail other-lane',
  ])
})

it("the page's view keeps the newest reading, although older ones arrive with it and after it", async () => {
  const reading = (celsius: number) => ({
    aggregateId: 'roof',
    data: { takenAtMs: celsius * 1_000, celsius },
  })
  await weekend.publish(readingTaken, reading(2))
  await weekend.publish(readingTaken, reading(4), reading(5), reading(3))
  await weekend.publish(readingTaken, reading(1))
  await cloud.clock.advance('1m')
  expect(await weekend.items('SENSOR#')).toMatchObject([{ pk: 'SENSOR#roof', celsius: 5 }])
})

it("the page's daily job publishes one event for each day, even if a day's schedule fires again two days later", async () => {
  const days = (): string[] => weekend.published('DayStarted').map(({ metadata }) => metadata.aggregateId)
  const before = days().length
  await cloud.clock.skip('3d')
  const started = days()
  expect(started).toHaveLength(before + 3)
  expect(new Set(started).size).toBe(started.length)

  const repeat = await cloud.invoke('Shop/Day', { time: `${started[0]}T03:00:00Z` })
  expect(repeat).toMatchObject({ kind: 'success' })
  await cloud.quiet()
  expect(days()).toEqual(started)
})
