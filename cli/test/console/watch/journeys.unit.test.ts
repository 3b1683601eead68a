import { expect, it } from 'vitest'
import { Journeys } from '../../../console/watch/journeys.js'

it('keeps the newest 1,000 events, and the first and last steps of a long journey', () => {
  const journeys = new Journeys()
  for (let place = 0; place < 1_001; place += 1) journeys.add(`event-${place}`, place, 'Committed')
  expect(journeys.find('event-0')).toBeUndefined()
  for (let at = 0; at < 200; at += 1) journeys.add('event-1000', at, `Try ${at}`)
  const texts = journeys.find('event-1000')?.steps.map(({ text }) => text) ?? []
  expect([texts.length, texts[0], texts.at(-1)]).toEqual([60, 'Committed', 'Try 199'])
  for (let at = 0; at < 200; at += 1) journeys.add('event-1000', at, 'Refused', true)
  expect(journeys.find('event-1000')?.steps.at(-1)).toEqual({
    at: 199,
    text: 'Refused',
    isProblem: true,
    times: 200,
  })
})

it('collapses alternating steps into counts, with the newest last', () => {
  const journeys = new Journeys()
  const add = (...texts: string[]) => {
    for (const text of texts) journeys.add('event', 1, text)
    return journeys.find('event')?.steps.map(({ text, times }) => `${text} ${times}`)
  }
  expect(add('Committed', 'Out', 'Back', 'Out')).toEqual(['Committed 1', 'Out 1', 'Back 1', 'Out 1'])
  expect(add('Back')).toEqual(['Committed 1', 'Out 2', 'Back 2'])
  expect(add('Out')).toEqual(['Committed 1', 'Back 2', 'Out 3'])
  expect(add('Sent', 'Out')).toEqual(['Committed 1', 'Back 2', 'Out 3', 'Sent 1', 'Out 1'])
})

it('amends the latest matching step, even if other steps followed it', () => {
  const journeys = new Journeys()
  for (const text of ['On the bus', 'Dead', 'On the bus', 'Matched']) journeys.add('event', 1, text)
  journeys.amend('event', 'On the bus', 'On the bus, sent by the relay')
  expect(journeys.find('event')?.steps.map(({ text }) => text)).toEqual([
    'On the bus',
    'Dead',
    'On the bus, sent by the relay',
    'Matched',
  ])
})
