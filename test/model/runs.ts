import { type Fault, ONE_EVENT, type Settings, TWO_EVENTS } from './config.js'

const ALL_FAULTS = [
  'relayCrash',
  'sweeperCrash',
  'responseLost',
  'outage',
  'throttled',
  'attemptFails',
  'postponed',
  'rejected',
  'markFails',
  'tableFails',
  'queueFails',
  'leaseExpires',
  'mappingGivesUp',
] as const satisfies readonly Fault[]

const WITHOUT_LEASE_EXPIRY: readonly Fault[] = ALL_FAULTS.filter((fault) => fault !== 'leaseExpires')

const GOOD = { aggregate: 0, kind: 'good' } as const
const TWO_AGGREGATES = { ...TWO_EVENTS, events: [GOOD, { aggregate: 1, kind: 'good' }] } as const

/** One event that can die and be redriven, with duplicate messages and an archive that can be turned off. */
const DEATHS = {
  ...ONE_EVENT,
  sweepers: 2,
  redrives: 2,
  archive: true,
  ttl: true,
  kinds: [...ALL_FAULTS, 'messageTwice', 'archiveOff'],
} as const satisfies Settings

/** These take seconds each, and run in `npm test`. `faults` limits how many faults can happen along one path. */
export const BOUNDED_RUNS: Readonly<Record<string, Settings>> = {
  'one relay and one sweeper, three faults': { ...TWO_EVENTS, faults: 3, kinds: WITHOUT_LEASE_EXPIRY },
  'one relay and two sweepers, two faults': { ...TWO_EVENTS, sweepers: 2, faults: 2, kinds: ALL_FAULTS },
  'two relays and two sweepers, one fault': {
    ...TWO_EVENTS,
    relays: 2,
    sweepers: 2,
    faults: 1,
    kinds: ALL_FAULTS,
  },
  'two aggregates, two sweepers, two faults': {
    ...TWO_AGGREGATES,
    sweepers: 2,
    faults: 2,
    kinds: ALL_FAULTS,
  },
  'deaths and two redrives, two sweepers, three faults': { ...DEATHS, faults: 3 },
  'deaths and two redrives, two relays, two sweepers, two faults': { ...DEATHS, relays: 2, faults: 2 },
  'deaths, a redrive and drops, two sweepers, two faults': { ...DEATHS, redrives: 1, drops: true, faults: 2 },
  'a scheduled event': {
    ...TWO_EVENTS,
    events: [GOOD, { ...GOOD, scheduled: true }],
    log: [0],
    sweepers: 2,
    faults: 2,
    kinds: ALL_FAULTS,
  },
  'a scheduled event that an operator drops': {
    ...ONE_EVENT,
    events: [{ ...GOOD, scheduled: true }],
    log: [],
    drops: true,
    sweepers: 2,
    faults: 3,
    kinds: ALL_FAULTS,
  },
  'an event that always fails and one that is always rejected': {
    ...TWO_EVENTS,
    events: [
      { aggregate: 0, kind: 'poison' },
      { aggregate: 1, kind: 'bad' },
    ],
    sweepers: 2,
    faults: 1,
    kinds: ALL_FAULTS,
  },
  'one transaction whose records are out of order': {
    ...TWO_EVENTS,
    transactions: [[0, 1]],
    log: [1, 0],
    sweepers: 2,
    faults: 2,
    kinds: ALL_FAULTS,
  },
  'a mapping that is disabled, updated and enabled': {
    ...TWO_EVENTS,
    faults: 2,
    kinds: ['mappingDisabled', 'mappingUpdating', 'relayCrash', 'sweeperCrash', 'responseLost', 'markFails'],
  },
  'a bus that is deleted and recreated': {
    ...TWO_EVENTS,
    faults: 3,
    kinds: ['busDeleted', 'relayCrash', 'responseLost', 'markFails', 'outage'],
  },
  'an archive that is switched off': {
    ...DEATHS,
    faults: 3,
    redrives: 1,
    kinds: [
      'archiveOff',
      'relayCrash',
      'sweeperCrash',
      'markFails',
      'responseLost',
      'leaseExpires',
      'rejected',
      'messageTwice',
    ],
  },
  'rows that stay in the index for the scheduled check': {
    ...DEATHS,
    archive: false,
    verifier: true,
    faults: 3,
    redrives: 1,
    kinds: [
      'relayCrash',
      'sweeperCrash',
      'markFails',
      'responseLost',
      'leaseExpires',
      'rejected',
      'messageTwice',
    ],
  },
  'lost responses from the table': {
    ...DEATHS,
    relays: 2,
    faults: 2,
    redrives: 1,
    kinds: ['tableResponseLost', 'attemptFails', 'rejected', 'outage', 'leaseExpires', 'messageTwice'],
  },
  // No two workers have the same event in flight here, so only a fault can justify a duplicate.
  'only faults cause duplicates with one relay and one sweeper': {
    ...TWO_EVENTS,
    faults: 2,
    kinds: WITHOUT_LEASE_EXPIRY,
    overlapsAllowed: false,
  },
}

/** Two relays and two sweepers compete for a row that dies and is redriven. Any missing condition shows up here. */
export const COMPETING_WORKERS: Settings = {
  ...DEATHS,
  relays: 2,
  faults: 3,
  kinds: ['attemptFails', 'postponed', 'rejected', 'outage', 'leaseExpires', 'archiveOff'],
}

/** These take minutes and gigabytes, and run in `npm run model`. The largest come last. */
export const LARGE_RUNS: Readonly<Record<string, Settings>> = {
  'one relay and one sweeper, four faults': { ...TWO_EVENTS, faults: 4, kinds: WITHOUT_LEASE_EXPIRY },
  'a bus that is deleted, two sweepers, three faults': {
    ...TWO_EVENTS,
    sweepers: 2,
    faults: 3,
    kinds: [
      'busDeleted',
      'relayCrash',
      'sweeperCrash',
      'responseLost',
      'markFails',
      'outage',
      'attemptFails',
      'leaseExpires',
    ],
  },
  'lost responses from the table, three faults': {
    ...DEATHS,
    relays: 2,
    faults: 3,
    redrives: 1,
    kinds: [...ALL_FAULTS, 'tableResponseLost', 'messageTwice'],
  },
  'deaths and two redrives, two sweepers, five faults': { ...DEATHS, faults: 5 },
  'two events, deaths and a redrive, three faults': {
    ...TWO_EVENTS,
    sweepers: 2,
    faults: 3,
    redrives: 1,
    ttl: true,
    kinds: [...ALL_FAULTS, 'messageTwice'],
  },
  'one relay and two sweepers, four faults': { ...TWO_EVENTS, sweepers: 2, faults: 4, kinds: ALL_FAULTS },
  'deaths and two redrives, two relays, two sweepers, three faults': { ...DEATHS, relays: 2, faults: 3 },
  'two relays and two sweepers, two faults': {
    ...TWO_EVENTS,
    relays: 2,
    sweepers: 2,
    faults: 2,
    kinds: ALL_FAULTS,
  },
  'many features and faults combined, one relay and two sweepers, two faults': {
    ...TWO_EVENTS,
    sweepers: 2,
    faults: 2,
    redrives: 1,
    archive: true,
    ttl: true,
    kinds: [
      ...ALL_FAULTS,
      'mappingDisabled',
      'mappingUpdating',
      'busDeleted',
      'messageTwice',
      'archiveOff',
      'tableResponseLost',
    ],
  },
  'a mapping that is disabled, two sweepers, three faults': {
    ...TWO_EVENTS,
    sweepers: 2,
    faults: 3,
    kinds: [...ALL_FAULTS, 'mappingDisabled'],
  },
  'two relays and one sweeper, three faults': { ...TWO_EVENTS, relays: 2, faults: 3, kinds: ALL_FAULTS },
  'many features and faults combined, two relays and one sweeper, two faults': {
    ...TWO_EVENTS,
    relays: 2,
    faults: 2,
    redrives: 1,
    ttl: true,
    kinds: [...ALL_FAULTS, 'mappingDisabled', 'busDeleted', 'messageTwice'],
  },
}
