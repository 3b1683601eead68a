import { DisableRuleCommand, EnableRuleCommand } from '@aws-sdk/client-eventbridge'
import { AwsError, jsonResponse } from 'serverless-outbox/local'
import { describe, expect, it } from 'vitest'
import { type Deployed, order, setUp } from '../verify/set-up.js'

const VIEW: Deployed = { name: 'View', types: ['Placed'], canPublish: true }
const CACHE: Deployed = {
  name: 'Cache',
  types: ['Seen'],
  effects: 'repeatable',
  canPublish: true,
  replays: true,
}
const BOOKS: Deployed = { name: 'Books', types: ['Placed'] }
/** Its handler has `onReplay: 'ignore'`. */
const SHIPPING: Deployed = { name: 'Shipping', types: ['Placed'], fifo: true }

const { cloud, events, assembly, cli, publish, effects } = await setUp({ eventArchive: {} }, [VIEW, CACHE])

async function replay(words: string) {
  const result = await cli(['replay', ...words.split(' '), '--yes'], { role: 'Shop/OnCall' })
  await cloud.clock.advance('20s')
  return result
}

const refusal = (name: string) => ({
  code: 1,
  error: expect.stringMatching(RegExp(`${name} can publish.*Nothing was sent.*add --may-publish`, 's')),
})

describe('a consumer that can publish', () => {
  it('gets an event that its inbox proves it has missed, without the flag', async () => {
    await publish(order('Placed', 'a', 1))
    const [EventBusName, Name] = cloud.physicalId('Shop/Outbox/View/Rule').split('|')
    await events.send(new DisableRuleCommand({ EventBusName, Name }))
    await publish(order('Placed', 'a', 2), order('Placed', 'b', 1))
    await events.send(new EnableRuleCommand({ EventBusName, Name }))

    expect(await replay('--to View --aggregate Order/a')).toMatchObject({ code: 0 })
    expect(await replay('--to View --since 1h')).toMatchObject({ code: 0 })
    expect([await effects('View', 'a'), await effects('View', 'b')]).toEqual([[1, 2], [1]])
  })

  it('needs the flag without an inbox, also on the bus, but not for events that it does not get', async () => {
    await publish(order('Seen', 'c', 1))
    for (const words of [
      '--aggregate Order/c --to Cache',
      '--aggregate Order/c',
      '--from event-bridge --since 1h',
    ])
      expect(await replay(words), words).toMatchObject(refusal('Cache'))
    expect(await replay('--aggregate Order/a')).toMatchObject({ code: 0 })
    expect(await effects('Cache', 'c')).toEqual([1])

    expect(await replay('--aggregate Order/c --may-publish')).toMatchObject({ code: 0 })
    expect(await effects('Cache', 'c')).toEqual([1, 1])
  })

  it('gets nothing from a role that may not read it, unless that role passes the flag', async () => {
    const asStranger = async (...flags: string[]) => {
      const words = ['replay', '--aggregate', 'Order/d', '--yes', ...flags]
      const result = await cli(words, { role: 'Shop/Stranger' })
      await cloud.clock.advance('20s')
      return result
    }
    await publish(order('Seen', 'd', 1))
    expect(await asStranger()).toMatchObject({
      code: 1,
      error: expect.stringMatching(/cannot tell whether a receiver can publish.*sqs:.*Nothing was sent/s),
    })
    expect(await effects('Cache', 'd')).toEqual([1])

    // The search for old tries has missed that consumer too.
    expect(await asStranger('--may-publish')).toMatchObject({
      code: 1,
      error: expect.stringContaining('Not everything in this app was checked'),
    })
    expect(await effects('Cache', 'd')).toEqual([1, 1])
  })

  it('gets nothing while its queue has no mapping, which hides its function', async () => {
    await publish(order('Seen', 'unmapped', 1))
    const restore = cloud.intercept((call, next) =>
      call.operation === 'ListEventSourceMappings' ? jsonResponse({ EventSourceMappings: [] }) : next(),
    )
    expect(await replay('--aggregate Order/unmapped').finally(restore)).toMatchObject({
      code: 1,
      error: expect.stringMatching(/cannot tell whether Cache can publish.*Nothing was sent/s),
    })
    expect(await effects('Cache', 'unmapped')).toEqual([1])
  })

  it.each(['ListRules', 'ListTargetsByRule'])(
    'gets nothing from a role that is denied %s',
    async (denied) => {
      await publish(order('Seen', denied, 1))
      const allow = cloud.intercept((call, next) => {
        if (call.operation !== denied) return next()
        throw new AwsError(
          'AccessDeniedException',
          `User: you is not authorized to perform: events:${denied}`,
        )
      })
      expect(await replay(`--aggregate Order/${denied}`).finally(allow)).toMatchObject({
        code: 1,
        error: expect.stringMatching(RegExp(`events:${denied}.*Nothing was sent`, 's')),
      })
      expect(await effects('Cache', denied)).toEqual([1])
    },
  )
})

describe('after a deployment that renames the view, and adds two consumers', () => {
  const fill = (name: string) => `--to ${name} --aggregate Order/a`

  it('the view gets past events only with --may-publish, also when the replay is resumed', async () => {
    await cloud.deploy(assembly([{ ...VIEW, name: 'ViewV2', formerName: 'View' }, CACHE, BOOKS, SHIPPING]))
    await cloud.clock.advance('2m')
    for (const words of [fill('ViewV2'), `${fill('ViewV2')} --include-old`])
      expect(await replay(words), words).toMatchObject(refusal('ViewV2'))
    expect(await replay(`${fill('ViewV2')} --dry-run`)).toMatchObject({
      code: 0,
      error: expect.stringContaining('A real run needs --may-publish'),
    })

    const allow = cloud.intercept((call, next) => {
      if (call.operation === 'SendMessageBatch') throw new AwsError('AccessDenied', 'no')
      return next()
    })
    const stopped = await replay(`${fill('ViewV2')} --may-publish`).finally(allow)
    const [, resume = ''] = /outbox replay (--resume \S+) --may-publish/.exec(stopped.error) ?? []
    expect(await replay(resume)).toMatchObject(refusal('ViewV2'))
    expect(await effects('ViewV2', 'a')).toEqual([])

    expect(await replay(`${resume} --may-publish`)).toMatchObject({ code: 0 })
    expect((await effects('ViewV2', 'a')).sort()).toEqual([1, 2])
    expect((await replay(fill('ViewV2'))).error).toContain('has already handled every event')
  })

  it('a consumer that cannot publish needs no flag', async () => {
    expect(await replay(fill('Books'))).toMatchObject({ code: 0 })
    expect((await effects('Books', 'a')).sort()).toEqual([1, 2])
  })

  it("a consumer with `fifo` and `onReplay: 'ignore'` discards a replay, and handles a new event", async () => {
    expect(await replay(fill('Shipping'))).toMatchObject({ out: expect.stringContaining('2 sent') })
    await publish(order('Placed', 'a', 3))
    await cloud.clock.advance('20s')
    expect(await effects('Shipping', 'a')).toEqual([3])
  })
})
