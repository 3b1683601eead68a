// Runs `outbox verify` with this process's arguments, and then prints its peak memory.

import { verifyCommand } from '../../cli/commands/verify/command.js'
import { peakMegabytes } from '../shared/peak-memory.js'

const lines: string[] = []
await verifyCommand({ out: (line) => lines.push(line), error: console.error }, () => undefined).parseAsync()
const result = lines.join('\n')
if (JSON.parse(result).complete !== true) throw new Error(`Expected a complete check, got ${result}`)
console.log(peakMegabytes())
