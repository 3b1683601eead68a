import type { DemoResult } from './output.js'

/** What the demo did to the shop. */
export interface Scenario {
  readonly orders: number
  readonly brokenEvents: number
  readonly failingMails: number
  readonly bus: 'classic' | 'custom'
}

/** Each order has two events. Each event must arrive unchanged and take effect once, and no others may arrive. */
export function findProblems(
  result: DemoResult,
  { orders, brokenEvents, failingMails, bus }: Scenario,
): string[] {
  const counts: [name: string, actual: number, expected: number][] = [
    ['committed', result.committed, 2 * orders],
    ['consumed', result.consumed, 2 * orders],
    ['shipped', result.shipped, orders],
    ['mailed', result.mailed, orders],
    ['retried + rejected', result.retried + result.rejected, failingMails],
    ['deadLettered', result.deadLettered, brokenEvents],
    ['redriven', result.redriven, brokenEvents],
    ['phantom', result.phantom, 0],
    ['altered', result.altered, 0],
    ['lost', result.lost, 0],
  ]
  if (bus === 'custom') counts.push(['duplicates', result.duplicates, 0])
  return counts
    .filter(([, actual, expected]) => actual !== expected)
    .map(([name, actual, expected]) => `Expected ${name} to be ${expected}, got ${actual}.`)
}

/** The demo's last words. */
export function conclude({ committed }: DemoResult, problems: readonly string[]): string {
  return problems.length === 0
    ? `Nothing is lost. All ${committed} events arrived, and there is one shipment and one email per order.`
    : ['The demo FAILED.', ...problems].join('\n  ')
}
