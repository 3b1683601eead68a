export { Outbox } from 'serverless-outbox'
export { openTelemetry } from 'serverless-outbox/opentelemetry'
