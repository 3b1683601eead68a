import { App } from 'aws-cdk-lib'
import { OrdersStack } from '../examples/orders/orders-stack.js'
import { addCheckoutStacks } from '../examples/recipes/checkout/services.js'

// The stacks name no account or Region, so the templates work anywhere and can be synthesised without credentials.
const app = new App()
const example: unknown = app.node.tryGetContext('example') ?? 'orders'
if (example === 'orders')
  new OrdersStack(app, 'Orders', { description: 'An order service that publishes its events by an outbox' })
else if (example === 'checkout') addCheckoutStacks(app)
else throw new Error(`Expected the context value \`example\` to be orders or checkout, got \`${example}\``)
app.synth()
