export { readQueueCutoff } from '../shared/consumers/queue-cutoff.js'
