import { DisableRuleCommand, EventBridgeClient, ListRulesCommand } from '@aws-sdk/client-eventbridge'
import { expect, it } from 'vitest'
import {
  describeDenials,
  failAfterDenials,
  ignoreDenials,
  noteDenial,
  onceEach,
  trackDenials,
} from '../../commands/denied-reads.js'
import { errorLine, goOnIfDenied } from '../../commands/errors.js'
import { withCallNames } from '../../commands/shared/aws/clients.js'
import { explainReadError } from '../../commands/shared/deployment/consumer.js'
import type { ExitCode } from '../../commands/terminal.js'

/** Sends a command through the middleware. The call fails, and nothing leaves the process. */
function fail(command: object = new ListRulesCommand({}), owner = '111', type = 'AccessDeniedException') {
  const message = `User: arn:aws:sts::111:assumed-role/Ops/ada is not authorized to perform: events:ListRules on resource: arn:aws:events:eu-west-1:${owner}:event-bus/shop`
  const body = Buffer.from(JSON.stringify({ __type: type, message }))
  const client = new EventBridgeClient({
    region: 'eu-west-1',
    credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
    requestHandler: { handle: async () => ({ response: { statusCode: 400, headers: {}, body } }) },
  })
  return withCallNames(client).send(command as ListRulesCommand)
}

const isInApp = async (part: object) => 'stack' in part && part.stack === 'Shop'

/** Runs a command that swallows every error. */
function run(work: () => unknown, code: ExitCode = 0) {
  const lines: string[] = []
  return trackDenials(async () => {
    await Promise.resolve(work()).catch(() => undefined)
    return { code: await failAfterDenials(code, { error: (line) => void lines.push(line) }, isInApp), lines }
  })
}

it.each<[string, () => unknown]>([
  ['a denied read whose error it has swallowed', () => fail()],
  ["a denied read of the app's stack", () => trackDenials(fail, { stack: 'Shop' })],
  ['a denied read whose opt-out does not apply', () => ignoreDenials(fail, false)],
  [
    'a cached denial that a hint has met first',
    async () => {
      const rules = onceEach(() => fail())
      await ignoreDenials(rules).catch(() => undefined)
      await rules()
    },
  ],
  [
    "a cached denial that the read of another app's stack has met first",
    () =>
      trackDenials(
        onceEach(() => fail()),
        { stack: 'Team' },
      ),
  ],
])('fails a command after %s, and names the action', async (_, work) => {
  expect(await run(work)).toEqual({
    code: 1,
    lines: [expect.stringContaining('you lack permission for events:ListRules: deploy `outbox.grantOnCall')],
  })
})

it("names the key's grant for a missing right to decrypt", async () => {
  const { lines } = await run(() => noteDenial('kms:Decrypt'))
  expect(lines).toEqual([expect.stringContaining('kms:Decrypt: deploy `key.grantDecrypt(role)`')])
})

it.each([
  ['events:ListRules', 'because no permissions boundary allows the events:ListRules action'],
  ['kms:Decrypt', 'with an explicit deny in a permissions boundary'],
])('suggests no grant if %s is denied %s', async (action, cause) => {
  const message = `User: ada is not authorized to perform: ${action} on resource: * ${cause}`
  const error = Object.assign(new Error(message), { name: 'AccessDeniedException' })
  const { lines } = await run(() => noteDenial(error))
  for (const line of [lines[0], errorLine(error, {}), explainReadError(error, {})]) {
    expect(line).toContain(": allow that action in the role's permissions boundary")
    expect(line).not.toContain('deploy')
  }
})

it.each<[string, () => unknown]>([
  ['another kind of error', () => fail(undefined, '111', 'ResourceNotFoundException')],
  ['a denied write, which its caller reports', () => fail(new DisableRuleCommand({ Name: 'Mail' }))],
  ["a denial of another account's resource", () => fail(undefined, '222')],
  ["a denial of another app's stack", () => trackDenials(fail, { stack: 'Team' })],
  ['a denial of a read for a hint', () => ignoreDenials(fail).catch(() => undefined)],
  [
    'a cached denial that only hints have met',
    () => ignoreDenials(onceEach(() => fail())).catch(() => undefined),
  ],
  ['a denial of a read that has a substitute', () => ignoreDenials(fail).catch(goOnIfDenied)],
])('lets a command succeed after %s', async (_, work) => {
  expect(await run(work)).toEqual({ code: 0, lines: [] })
})

it('passes on any other error of a read that has a substitute', async () => {
  await expect(
    ignoreDenials(() => fail(undefined, '111', 'ResourceNotFoundException')).catch(goOnIfDenied),
  ).rejects.toThrow()
})

it("shows a step only its own denials, and keeps the command's", async () => {
  let ofStep: unknown = 'not asked'
  const { code } = await run(async () => {
    noteDenial('sqs:GetQueueUrl')
    ofStep = await trackDenials(() => describeDenials(isInApp))
  })
  expect([code, ofStep]).toEqual([1, undefined])
})

it('adds nothing to a command that has failed already', async () => {
  expect(await run(fail, 1)).toEqual({ code: 1, lines: [] })
})

it('keeps the denials of two commands apart', async () => {
  const results = await Promise.all([run(fail), run(() => undefined)])
  expect(results.map(({ code }) => code)).toEqual([1, 0])
})
