import type { Suite } from './app.js'
import { CUSTOM_BUS_CHECKS } from './checks/custom-bus/index.js'
import { deleteExtraSubscribers, EXTRA_STACK } from './checks/extra-stack.js'
import { CHECKS } from './checks/index.js'
import { addAcceptanceResources } from './stack.js'
import { addCustomBusResources } from './stack-custom-bus.js'

/** What `outbox accept` deploys and checks. */
export const SUITES: readonly Suite[] = [
  { id: 'classic', addResources: addAcceptanceResources, checks: CHECKS, stackOfChecks: EXTRA_STACK },
  {
    id: 'custom',
    addResources: addCustomBusResources,
    checks: CUSTOM_BUS_CHECKS,
    needsCustomBus: true,
    stackOfChecks: EXTRA_STACK,
    beforeDelete: deleteExtraSubscribers,
  },
]
