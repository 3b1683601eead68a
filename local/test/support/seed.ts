/** The run's seed. Give it to a local cloud, so that TEST_SEED also repeats the cloud's random delays and orders. */
export const SEED: number = Number(process.env['TEST_SEED'] ?? 1)
