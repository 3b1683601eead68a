import { handler as service } from '../../examples/recipes/http/service.js'
import { inSpan, startSdk } from '../support/opentelemetry.js'

startSdk()

/** Runs the recipe in a span, as OpenTelemetry's Lambda layer does, and adds that span to the response. */
export async function handler(...input: Parameters<typeof service>): Promise<object> {
  let response = {}
  const span = await inSpan(async () => {
    response = await service(...input)
  })
  return { ...response, span }
}
