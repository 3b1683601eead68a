export { setUpSqsAndS3 as startQueueWorld } from './set-up.js'
