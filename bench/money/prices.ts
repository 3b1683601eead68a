/** The date on which the prices were read. They are on-demand prices for us-east-1, without the free tier. */
export const PRICES_READ = '2026-11-30'

/** Prices in USD, each with its source. */
export const PRICE = {
  // https://aws.amazon.com/dynamodb/pricing/on-demand/
  writeUnit: 0.625 / 1e6,
  readUnit: 0.125 / 1e6,
  tableGigabyteMonth: 0.25,
  // As quoted by https://cloud-horizons.com/blog/dynamodb-the-on-demand-vs-provisioned-tipping-point/
  recoveryGigabyteMonth: 0.2,
  provisionedWriteUnitHour: 0.00065,
  provisionedReadUnitHour: 0.00013,
  // https://aws.amazon.com/eventbridge/pricing/ : events up to 64 KB; pipe requests are counted after filtering
  event: 1 / 1e6,
  pipeRequest: 0.4 / 1e6,
  // From the same page as of 2026-10-16, as quoted by third parties. The inbound price applies to the first 5,000 GB a
  // month. The outbound price is per subscriber.
  customBusGigabyteIn: 0.18,
  customBusGigabyteOut: 0.05,
  // https://aws.amazon.com/lambda/pricing/ : arm64
  invocation: 0.2 / 1e6,
  gigabyteSecond: 0.0000133334,
  // https://aws.amazon.com/cloudwatch/pricing/
  logGigabyte: 0.5,
  // As quoted by https://c3x.dev/resources/aws/aws_cloudwatch_log_group
  storedLogGigabyteMonth: 0.03,
  // As quoted by https://signoz.io/guides/cloudwatch-pricing
  metricMonth: 0.3,
  alarmMetricMonth: 0.1,
  // Assumed, for each metric of GetMetricData and for any other request. It adds less than 0.01 USD to the bill.
  metricRead: 0.01 / 1e3,
  // As quoted by https://cloudburn.io/blog/amazon-eventbridge-pricing
  scheduledRun: 1 / 1e6,
  // As quoted by https://cloudburn.io/blog/amazon-sqs-pricing : a standard queue
  queueRequest: 0.4 / 1e6,
  // As quoted by https://c3x.dev/blog/s3-request-fees-explained : PUT and LIST
  bucketRequest: 0.005 / 1e3,
} as const
