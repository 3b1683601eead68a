// The one item that all events of the part `hot-item` change.

export const TOTAL_KEY = { pk: 'TOTAL', sk: 'TOTAL' }

export const ADD_ONE = {
  Key: TOTAL_KEY,
  UpdateExpression: 'ADD n :one',
  ExpressionAttributeValues: { ':one': 1 },
}

/** The events in one run of the batch handlers. */
export const MAX_EVENTS = 50
