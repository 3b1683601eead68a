export { Duration, mail, mailFunction, outbox } from './guide/04-failures.js'
