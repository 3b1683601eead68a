import { PutCommand } from '@aws-sdk/lib-dynamodb'
import { claimAndCall, documents } from './hand-written-claim.js'

export const handler: ReturnType<typeof claimAndCall> = claimAndCall((done) =>
  documents.send(new PutCommand(done)),
)
