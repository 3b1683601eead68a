import { Construct } from 'constructs'
import { ENVIRONMENT } from '../../environment.js'
import { finalProperty, member } from '../synth/final-values.js'
import { addNotes, type Warning } from '../synth/validation.js'

const MISSING_VARIABLES: Warning = {
  id: 'writerEnvironment',
  text:
    'A grant cannot set the variables of a `WebFunction`, so `Outbox.fromEnvironment()` throws there. To fix it, pass ' +
    '`environment: outbox.writerEnvironment` to the web function.',
}

/**
 * A `WebFunction` takes its variables only in its constructor, so synth adds a note if it lacks the outbox's. It is
 * recognised by its `resourceRevision`, because `instanceof` fails if the app has a second copy of the CDK.
 */
export function noteWebFunctionVariables(grantee: object): void {
  const revision = member(grantee, 'resourceRevision')
  if (!Construct.isConstruct(grantee) || !Construct.isConstruct(revision)) return
  grantee.node.addValidation({
    validate: () => {
      const variables = finalProperty(revision, 'serviceConfig.environmentVariables') ?? {}
      // `finalProperty` turns the first letter of an override's keys to lower case.
      const names = Object.keys(variables).map((name) => name.toUpperCase())
      if (!names.includes(ENVIRONMENT.tableName)) addNotes(grantee, [MISSING_VARIABLES])
      return []
    },
  })
}
