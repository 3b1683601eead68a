import type { Figure } from './report/figure.js'
import type { SharedMeasurements } from './shared-measurements.js'

/** Reports the relay's CPU time and AWS calls per event. */
export async function relay(shared: SharedMeasurements): Promise<readonly Figure[]> {
  const figures: Figure[] = []
  for (const measured of await shared.relay()) {
    const batch = `batches of ${measured.batchSize}`
    figures.push(
      { part: 'relay', name: `${batch}: CPU per event`, value: measured.relay, unit: 'ms' },
      { part: 'relay', name: `${batch}: CPU per event of the floor`, value: measured.floor, unit: 'ms' },
      {
        part: 'relay',
        name: `${batch}: CPU per event of the plain relay`,
        value: measured.plain,
        unit: 'ms',
      },
      {
        part: 'relay',
        name: `${batch}: CPU over the floor`,
        value: measured.overFloor,
        unit: '×',
        ...(measured.batchSize === 1 ? {} : { target: { atMost: 1.3 } }),
      },
      measured.batchSize === 1
        ? {
            part: 'relay',
            name: `${batch}: CPU over the plain relay`,
            value: 1 / measured.plainOverRelay,
            unit: '×',
          }
        : {
            part: 'relay',
            name: `${batch}: CPU of the plain relay over it`,
            value: measured.plainOverRelay,
            unit: '×',
            target: { atLeast: 6 },
          },
      {
        part: 'relay',
        name: `${batch}: AWS calls per event`,
        value: measured.callsPerEvent,
        unit: '',
        ...(measured.batchSize === 100 ? { target: { atMost: 0.16 } } : {}),
      },
    )
  }
  return figures
}
