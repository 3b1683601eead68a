import type { Command } from 'commander'

/** Each command's line in `outbox --help`, by task. The commands' own help has the full descriptions. */
const GROUPS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Develop and test:': {
    local: 'Run your app on this machine, without an AWS account',
    contracts: 'Write or check the schemas that your consumers rely on',
    accept: 'Test this package in your AWS account, with temporary stacks',
  },
  'Find out what is happening:': {
    status: 'Count the events that are waiting, and say where',
    doctor: 'Find problems, and say how to fix them',
    list: 'List events by status, such as the dead letters',
    show: 'Show one event with its payload',
    history: "Show what each consumer did with an aggregate's events",
    archive: 'Read the archive in S3',
  },
  'Check delivery, and send events again:': {
    redrive: 'Retry dead letters',
    verify: 'Check that every consumer has every event',
    recover: 'Bring back undelivered events, and what a deployment left',
    replay: 'Send delivered events again',
    orphans: 'List, send or drop dead letters without a row',
  },
  'Control delivery:': {
    pause: 'Stop delivery, or one consumer',
    resume: 'Start again after a pause',
    skip: 'Make an ordered consumer stop waiting for missing events',
    takeover: 'Deliver the events of a lost Region',
  },
  'Delete for good:': {
    drop: 'Discard dead, missing or scheduled events',
    erase: "Erase an aggregate's events, for example a customer's",
  },
}

const ADVICE = `
Which command sends an event again?
  It failed, and is a dead letter                        redrive
  It was published, but a consumer missed it             verify --resend
  It is undelivered, or a deployment left it behind      recover
  A new or fixed consumer needs past events              replay
  It is in the dead-letter queue, but its row is gone    orphans send

Examples:
  outbox status --stack Shop    on AWS; add --profile and --region if needed
  outbox status --local         while \`outbox local\` is running
  outbox redrive --help         the flags of one command`

/** Adds the commands in the order of their groups, because the help lists them as they were added. */
export function addCommandsByTask(program: Command, commands: readonly Command[]): void {
  const lines = Object.entries(GROUPS).flatMap(([group, summaries]) =>
    Object.entries(summaries).map(([name, summary]) => ({ name, group, summary })),
  )
  const placeOf = (command: Command): number => lines.findIndex(({ name }) => name === command.name())
  for (const command of [...commands].sort((one, other) => placeOf(one) - placeOf(other))) {
    const line = lines[placeOf(command)]
    if (line === undefined) throw new Error(`Add ${command.name()} to GROUPS in help.ts`)
    program.addCommand(command.copyInheritedSettings(program).helpGroup(line.group).summary(line.summary))
  }
  program
    .commandsGroup('Get help:')
    .helpCommand('help [command]', "Show a command's flags")
    .configureHelp({ subcommandTerm: (command) => command.name() })
    .addHelpText('after', ADVICE)
}
