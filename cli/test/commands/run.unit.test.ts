import { describe, expect, it } from 'vitest'
import { run } from '../../commands/run.js'

describe('the command line', () => {
  it.each([
    [['local', '--asembly', 'x'], 2, "unknown option '--asembly'"],
    [['local', '--stack'], 2, "option '--stack <name...>' argument missing"],
    [['local', 'extra'], 2, 'too many arguments'],
    [
      ['local', '--fault', 'events:PutEvents explode'],
      2,
      "'explode' is not a kind of fault. Expected <service>:<operation|*> <kind>",
    ],
    [['local', '--fault', 'throttle'], 2, "'throttle' does not name a service and an operation."],
    [['local', '--seed', 'x'], 2, 'Expected a whole number from 0.'],
    [['status', '--stak', 'x'], 2, "unknown option '--stak'"],
    [
      ['status', '--local', '--region', 'x'],
      2,
      "option '--local [folder]' cannot be used with option '--region <region>'",
    ],
    [['status', '--local', '--profile', 'x'], 2, "cannot be used with option '--profile <name>'"],
    [['status', '--profile', ''], 2, 'It must not be empty.'],
    [['list', '--status', 'x'], 2, 'Allowed choices are pending, retrying, scheduled, dead, published.'],
    [['list', '--aggregate', 'Order'], 2, 'Expected <Type>/<id>, such as Order/42.'],
    [['list', '--limit', '0'], 2, 'Expected a whole number from 1 to 10000.'],
    [
      ['list', '--status', 'published'],
      2,
      'published events are not in the index: use --aggregate <Type/id>',
    ],
    [['list', '--status', 'published', '--scan'], 2, '--scan needs --max-rcu <number>'],
    [['list', '--scan', '--max-rcu', '1'], 2, '--scan and --max-rcu are for --status published'],
    [['show'], 2, "missing required argument 'eventId'"],
    [['redrive'], 2, 'no events are selected: pass event IDs, or use --type, --aggregate, --error or --all'],
    [['redrive', '--all', '--type', 'x'], 2, '--all cannot be combined with event IDs'],
    [['redrive', 'id', '--error', 'x'], 2, 'event IDs cannot be combined with --type'],
    [['redrive', '--all', '--rate', 'x'], 2, 'Expected a whole number from 1 to 10000.'],
    [['list', '--consumer', 'Mail'], 2, '--consumer needs --status dead'],
    [['redrive', '--all', '--consumer-stack', 'Post'], 2, '--consumer-stack only works with --consumer'],
    [['redrive', '--all', '--include-old'], 2, '--include-old only works with --consumer'],
    [['drop', '--consumer', 'Mail'], 2, 'no events are selected'],
    [['drop', 'id', '--consumer', ''], 2, '--consumer needs a value'],
    [['drop', 'id', '--history'], 2, '--history cannot be combined with event IDs'],
    [['replay'], 2, 'no events are selected'],
    [['replay', '--aggregate', 'Order'], 2, 'Expected <Type>/<id>, such as Order/42.'],
    [['replay', '--context', 'tenant'], 2, 'Expected <key>=<value>, such as tenant=acme.'],
    [
      ['replay', '--context', 'a=1', '--context', 'a=2'],
      2,
      'Expected a only once, because an event has one value per key.',
    ],
    [['replay', '--since', 'x'], 2, 'Expected a time in UTC'],
    [['replay', '--history', '--limit', '0'], 2, 'Expected a whole number from 1 to 10000.'],
    [['replay', '--rate', '0'], 2, 'Expected a whole number from 1 to 100000.'],
    [['replay', '--from', 'nowhere'], 2, 'Allowed choices are rows, archive, both, event-bridge.'],
    [['replay', '--help'], 0, '--skip-malformed'],
    [['archive'], 2, 'Usage: outbox archive'],
    [['archive', 'rm'], 2, "unknown command 'rm'"],
    [['archive', 'ls', '--lnog'], 2, "unknown option '--lnog'"],
    [
      ['archive', 'cat', '--since', '2026-11-30', '--until', '2026-11-29'],
      2,
      'expected --since to be before --until',
    ],
    [['archive', 'ls', '--help'], 0, '--since <time>'],
    [['takeover'], 2, "required option '--from <region>' not specified"],
    [['takeover', '--from', 'Ireland'], 2, 'Expected a Region such as eu-west-1.'],
    [['doctor', 'extra'], 2, 'too many arguments'],
    [['doctor', '--help'], 0, 'OUTBOX_STACK'],
    [['contracts'], 2, "missing required argument 'module'"],
    [['contracts', 'events.ts', '--chek'], 2, "unknown option '--chek'"],
    [['contracts', 'events.ts', 'more.ts'], 2, 'too many arguments'],
    [['contracts', 'events.ts', '--out'], 2, "option '--out <folder>' argument missing"],
    [
      ['contracts', 'events.ts', '--check', '--force'],
      2,
      "option '--force' cannot be used with option '--check'",
    ],
    [['contracts', '--help'], 0, '--check'],
    [['locla'], 2, "unknown command 'locla'"],
    [[], 2, 'Usage: outbox'],
    [['--help'], 0, 'Usage: outbox'],
    [['local', '--help'], 0, '--assembly <folder>'],
    [['local', '--help'], 0, '--fault <spec>'],
  ])('%j exits with %i and prints %j', async (args, code, message) => {
    const lines: string[] = []
    const add = (line: string): void => void lines.push(line)
    expect(await run(args, { out: add, error: add })).toBe(code)
    expect(lines.join('\n')).toContain(message)
  })
})
