import { testSeveralSources } from './sources.js'

await testSeveralSources({ customEventBus: true })
