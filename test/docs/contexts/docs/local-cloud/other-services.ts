export { cloud } from './http-apis.js'
