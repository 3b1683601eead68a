export interface AcceptOptions {
  readonly profile?: string
  readonly region?: string
  readonly local?: true
  /** The folder for the reports. */
  readonly out: string
  readonly yes?: true
  readonly dryRun?: true
}
