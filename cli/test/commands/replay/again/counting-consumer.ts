// Each run calls the provider, which can fail it, and then adds 1 to its order's item if it has a transaction.

import { createConsumer, deliveryOf, Outbox, PermanentError } from 'serverless-outbox'
import { definitionOf } from './definitions.js'

const declared = JSON.parse(process.env['DECLARED'])
const { name, effects, saves, batch, types = ['Placed', 'Paid'] } = declared

async function call(event) {
  const wasTried = effects === 'outside' && deliveryOf(event).wasTried
  const { status } = await fetch(`https://provider.test/${name}/${event.aggregateId}/${wasTried}`)
  if (status === 400) throw new PermanentError('Refused')
  if (status !== 200) throw new Error(`The provider answered ${status}`)
}

function count(tx, { aggregateId }) {
  tx.update({
    TableName: process.env['RUNS'],
    Key: { pk: `${name}#${aggregateId}`, sk: 'RUNS' },
    UpdateExpression: 'ADD runs :one',
    ExpressionAttributeValues: { ':one': 1 },
  })
}

async function inTransaction(event, tx) {
  await call(event)
  count(tx, event)
}

async function outside(event, save) {
  await call(event)
  if (saves) save((tx) => count(tx, event))
}

async function inBatch(events, tx) {
  for (const event of events) await inTransaction(event, tx)
}

const handle = effects === 'transaction' ? inTransaction : outside

export const handler = createConsumer(
  definitionOf(declared),
  batch ? inBatch : Object.fromEntries(types.map((type) => [type, handle])),
  { onReplay: name === 'Mail' ? 'ignore' : undefined, outbox: saves ? Outbox.fromEnvironment() : undefined },
)
