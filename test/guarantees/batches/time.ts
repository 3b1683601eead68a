import { START } from '../../support/fake-clock.js'

/** The seconds since the scene began. */
export const time = (): number => (Date.now() - START) / 1000

export const sleep = (milliseconds: number): Promise<void> =>
  new Promise((wake) => setTimeout(wake, milliseconds))

export const never = (): Promise<never> => new Promise(() => undefined)
