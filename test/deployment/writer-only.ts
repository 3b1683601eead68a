/** Everything that a service imports if it only writes events. */
export { defineEvent, Outbox } from '../../lib/index.js'
