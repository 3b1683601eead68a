import { afterEach, expect, it, vi } from 'vitest'
import { CONSUMER_METRIC } from '../../lib/telemetry/names.js'
import { PowertoolsSink } from '../../lib/telemetry/powertools-sink.js'

afterEach(() => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
})

/** The metric lines of a failed try, and then of a successful one. */
function linesAt(level: string | undefined): Record<string, unknown>[] {
  vi.stubEnv('AWS_LAMBDA_INITIALIZATION_TYPE', 'on-demand')
  vi.stubEnv('AWS_LAMBDA_LOG_LEVEL', level)
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  const sink = new PowertoolsSink({ serviceName: 'Shipping' })
  sink.seconds(CONSUMER_METRIC.retryAge, 30)
  sink.flush()
  sink.count(CONSUMER_METRIC.handled, 1)
  sink.flush()
  return write.mock.calls.map(([text]) => JSON.parse(String(text)))
}

it.each(['WARN', 'ERROR', 'FATAL'])(
  "only the line of a failing event passes Lambda's filter at %s",
  (level) => {
    const [failing, healthy] = linesAt(level)
    expect(failing).toMatchObject({
      ConsumerRetryAge: 30,
      level,
      timestamp: expect.stringMatching(/^\d{4}-\d\d-\d\dT[\d:.]+Z$/),
    })
    expect(Object.keys(healthy ?? {})).toEqual(['_aws', 'service', 'EventsHandled'])
  },
)

it.each([undefined, 'DEBUG', 'INFO'])('no metric line has a level if the log level is %s', (level) => {
  expect(linesAt(level).map((line) => line['level'])).toEqual([undefined, undefined])
})

it('adds up the counts between two flushes, and writes nothing for 0', () => {
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  const sink = new PowertoolsSink({ serviceName: 'Shipping' })
  for (const counts of [Array(150).fill(1), [0], [2, 3]]) {
    for (const count of counts) sink.count(CONSUMER_METRIC.handled, count)
    sink.flush()
  }
  expect(write.mock.calls.map(([text]) => JSON.parse(String(text)).EventsHandled)).toEqual([150, 5])
})

it('a line that is written before the flush has the counts so far', () => {
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  const sink = new PowertoolsSink({ serviceName: 'Shipping' })
  sink.count(CONSUMER_METRIC.handled, 7)
  for (let count = 0; count < 101; count += 1) sink.milliseconds('PublishLatency', 1)
  expect(write.mock.calls.map(([text]) => JSON.parse(String(text)).EventsHandled)).toEqual([7])
})
