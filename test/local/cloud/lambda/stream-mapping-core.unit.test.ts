import { setUpMapping } from './mapping-world.js'
import { streamMappingContract } from './stream-mapping-contract.js'

streamMappingContract('a stream mapping', setUpMapping)
