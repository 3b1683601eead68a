import { describe, expect, it } from 'vitest'
import { setUpFunction } from '../set-up-function.js'

const COUNTER = `
  let calls = 0
  globalThis.loaded = (globalThis.loaded ?? 0) + 1
  export const handler = async () => ({ calls: ++calls, loaded: globalThis.loaded })
`

/** If the event has `wait`, this handler logs a line and then waits forever. */
const ENDLESS = `
  export const handler = async (event) => {
    if (event.wait) { console.log('waiting ' + event.wait); await new Promise((resolve) => setInterval(resolve, 1e9)) }
    return 'done'
  }
`

describe("a function's environment variables", () => {
  it('come from the template and from Lambda, never from the shell', async () => {
    process.env['SHELL_SECRET'] = 'leaks'
    const { invoke, folder } = await setUpFunction('export const handler = async () => process.env', {
      properties: { Environment: { Variables: { TABLE: 'orders', AWS_REGION: 'ignored' } } },
    })
    const environment = await invoke({})
    delete process.env['SHELL_SECRET']
    expect(environment).toEqual({
      TABLE: 'orders',
      LANG: 'en_US.UTF-8',
      PATH: '/usr/local/bin:/usr/bin/:/bin:/opt/bin',
      TZ: ':UTC',
      _HANDLER: 'index.handler',
      LAMBDA_TASK_ROOT: folder,
      AWS_EXECUTION_ENV: 'AWS_Lambda_nodejs26.x',
      AWS_REGION: 'eu-west-1',
      AWS_DEFAULT_REGION: 'eu-west-1',
      AWS_LAMBDA_FUNCTION_NAME: 'subject',
      AWS_LAMBDA_FUNCTION_VERSION: '$LATEST',
      AWS_LAMBDA_FUNCTION_MEMORY_SIZE: '256',
      AWS_LAMBDA_INITIALIZATION_TYPE: 'on-demand',
      AWS_LAMBDA_LOG_GROUP_NAME: '/aws/lambda/subject',
      AWS_LAMBDA_LOG_STREAM_NAME: expect.stringMatching(/^\d{4}\/\d\d\/\d\d\/\[\$LATEST\][0-9a-f]{32}$/),
      AWS_LAMBDA_LOG_FORMAT: 'Text',
      AWS_ACCESS_KEY_ID: 'AKIASUBJECT',
      AWS_SECRET_ACCESS_KEY: 'not-a-secret',
      AWS_ENDPOINT_URL: 'http://127.0.0.1:1',
      AWS_CONFIG_FILE: '/dev/null',
      AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
      AWS_EC2_METADATA_DISABLED: 'true',
      _X_AMZN_TRACE_ID: expect.stringMatching(
        /^Root=1-[0-9a-f]{8}-[0-9a-f]{24};Parent=[0-9a-f]{16};Sampled=0$/,
      ),
    })
  })

  it('are not shared between environments', async () => {
    const { lambda, logLine } = await setUpFunction(`
      export const handler = async ({ wait }) => {
        const before = process.env.MARK
        process.env.MARK = 'set'
        if (wait) { console.log('waiting'); await new Promise((resolve) => setInterval(resolve, 1e9)) }
        return before ?? 'clean'
      }`)
    const first = lambda.invoke('{"wait":true}')
    await logLine('waiting')
    const { outcome } = await lambda.invoke('{}')
    expect(outcome).toEqual({ kind: 'response', payload: '"clean"' })
    await lambda.kill()
    await first
  })

  it('have a new trace ID for each invocation', async () => {
    const { invoke } = await setUpFunction('export const handler = async () => process.env._X_AMZN_TRACE_ID')
    expect(await invoke({})).not.toBe(await invoke({}))
  })
})

describe('concurrent and repeated invocations', () => {
  it('reuse a warm environment', async () => {
    const { invoke } = await setUpFunction(COUNTER)
    expect(await invoke({})).toEqual({ calls: 1, loaded: 1 })
    expect(await invoke({})).toEqual({ calls: 2, loaded: 1 })
  })

  it('reuse the environment after the handler threw', async () => {
    const { lambda, invoke } = await setUpFunction(`
      let calls = 0
      export const handler = async ({ fail }) => { calls += 1; if (fail) throw new TypeError('bad event'); return calls }`)
    const { outcome } = await lambda.invoke('{"fail":true}')
    expect(outcome).toMatchObject({
      kind: 'error',
      error: {
        errorType: 'TypeError',
        errorMessage: 'bad event',
        trace: expect.arrayContaining(['TypeError: bad event', expect.stringContaining('index.mjs')]),
      },
    })
    expect(await invoke({})).toBe(2)
  })

  it('get a second environment while the first is busy', async () => {
    const { lambda, logLine } = await setUpFunction(ENDLESS)
    const busy = lambda.invoke('{"wait":"here"}')
    await logLine('waiting here')
    expect((await lambda.invoke('{}')).outcome).toEqual({ kind: 'response', payload: '"done"' })
    await lambda.kill()
    await busy
  })

  it('wait in line when no more environments may start', async () => {
    const { lambda, logLine } = await setUpFunction(ENDLESS, { maximumEnvironments: 1 })
    const busy = lambda.invoke('{"wait":"a"}')
    await logLine('waiting a')
    const next = lambda.invoke('{}')
    await lambda.kill()
    expect((await busy).outcome.kind).toBe('error')
    expect((await next).outcome).toEqual({ kind: 'response', payload: '"done"' })
  })

  it('are throttled above the reserved concurrency', async () => {
    const { lambda, logLine } = await setUpFunction(ENDLESS, {
      properties: { ReservedConcurrentExecutions: 1 },
    })
    const busy = lambda.invoke('{"wait":"a"}')
    await logLine('waiting a')
    await expect(lambda.invoke('{}')).rejects.toMatchObject({
      code: 'TooManyRequestsException',
      statusCode: 429,
    })
    await lambda.kill()
    await busy
  })
})

describe("a function's timeout", () => {
  it('kills the worker, and the next invocation gets a fresh environment', async () => {
    const { clock, lambda, logLine, invoke } = await setUpFunction(
      `let calls = 0
       export const handler = async ({ spin }) => { calls += 1; if (spin) { console.log('spinning'); for (;;); } return calls }`,
      { properties: { Timeout: 7 } },
    )
    expect(await invoke({})).toBe(1)
    const slow = lambda.invoke('{"spin":true}')
    await logLine('spinning')
    clock.jump('7s')
    const { requestId, outcome } = await slow
    expect(outcome).toEqual({
      kind: 'error',
      error: {
        errorType: 'Sandbox.Timedout',
        errorMessage: `RequestId: ${requestId} Error: Task timed out after 7.00 seconds`,
        trace: [],
      },
    })
    expect(await invoke({})).toBe(1)
  })

  it('also stops a module that never finishes loading', async () => {
    const { clock, lambda } = await setUpFunction(
      'await new Promise(() => {}); export const handler = async () => 1',
    )
    const invocation = lambda.invoke('{}')
    await clock.advance('40s')
    expect((await invocation).outcome).toMatchObject({ error: { errorType: 'Sandbox.Timedout' } })
  })

  it('shows in getRemainingTimeInMillis', async () => {
    const { invoke } = await setUpFunction(
      'export const handler = async (e, c) => c.getRemainingTimeInMillis()',
    )
    const remaining = await invoke({})
    expect(remaining).toBeGreaterThan(20_000)
    expect(remaining).toBeLessThanOrEqual(30_000)
  })
})

describe('a crash of a function', () => {
  it.each([
    ['process.exit(3)', 'process.exit(3)', 'Runtime.ExitError', 'Runtime exited with error: exit status 3'],
    ['process.exit(0)', 'process.exit(0)', 'Runtime.ExitError', 'Runtime exited with error: exit status 0'],
    ['SIGKILL', "process.kill(process.pid, 'SIGKILL')", 'Runtime.ExitError', 'signal: killed'],
    ['an uncaught exception', "setImmediate(() => { throw new RangeError('later') })", 'RangeError', 'later'],
    [
      'an unhandled rejection',
      "void Promise.reject(new Error('lost'))",
      'Runtime.UnhandledPromiseRejection',
      'lost',
    ],
  ])(
    'fails the invocation and replaces the environment after %s',
    async (_name, statement, errorType, message) => {
      const { lambda, invoke } = await setUpFunction(`
      let calls = 0
      export const handler = async ({ crash }) => {
        calls += 1
        if (crash) { ${statement}; await new Promise((resolve) => setInterval(resolve, 1e9)) }
        return calls
      }`)
      expect(await invoke({})).toBe(1)
      const { outcome } = await lambda.invoke('{"crash":true}')
      expect(outcome).toMatchObject({ error: { errorType, errorMessage: expect.stringContaining(message) } })
      expect(await invoke({})).toBe(1)
    },
  )

  it('fails all running invocations when the function is killed', async () => {
    const { lambda, logLine, invoke } = await setUpFunction(ENDLESS)
    const first = lambda.invoke('{"wait":"one"}')
    const second = lambda.invoke('{"wait":"two"}')
    await Promise.all([logLine('waiting one'), logLine('waiting two')])
    await lambda.kill()
    for (const { requestId, outcome } of await Promise.all([first, second])) {
      expect(outcome).toMatchObject({
        error: {
          errorType: 'Runtime.ExitError',
          errorMessage: `RequestId: ${requestId} Error: Runtime exited with error: signal: killed`,
        },
      })
    }
    expect(await invoke({})).toBe('done')
  })

  it('is reported as Runtime.OutOfMemory when the function exceeds its memory', async () => {
    const { lambda } = await setUpFunction(
      `export const handler = async () => { const all = []; for (;;) all.push(new Array(1e5).fill({ a: 1 })) }`,
      { properties: { MemorySize: 128 } },
    )
    expect((await lambda.invoke('{}')).outcome).toMatchObject({ error: { errorType: 'Runtime.OutOfMemory' } })
  })
})

it('a busy function of 128 MB uses at most a quarter of that for new objects', async () => {
  const { invoke } = await setUpFunction(
    `import { getHeapSpaceStatistics } from 'node:v8'
    export const handler = async () => {
      const recent = []
      for (let count = 0; count < 4e6; count += 1) recent[count % 1e5] = { list: [count] }
      return getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size
    }`,
    { properties: { MemorySize: 128, Timeout: 60 } },
  )
  expect(await invoke({})).toBeLessThanOrEqual(32 * 2 ** 20)
})

describe('an invocation', () => {
  it('passes the event and the documented context to the handler', async () => {
    const { lambda } = await setUpFunction(
      'export const handler = async (event, { getRemainingTimeInMillis, ...context }) => ({ event, context })',
    )
    const { requestId, outcome } = await lambda.invoke('{"a":[1]}')
    expect(outcome.kind === 'response' && JSON.parse(outcome.payload)).toEqual({
      event: { a: [1] },
      context: {
        callbackWaitsForEmptyEventLoop: true,
        awsRequestId: requestId,
        functionName: 'subject',
        functionVersion: '$LATEST',
        invokedFunctionArn: 'arn:aws:lambda:eu-west-1:000000000000:function:subject',
        memoryLimitInMB: '256',
        logGroupName: '/aws/lambda/subject',
        logStreamName: expect.stringContaining('[$LATEST]'),
      },
    })
  })

  it('logs all lines of stdout and stderr in order before it returns', async () => {
    const { invoke, logLines } = await setUpFunction(`
      export const handler = async () => {
        console.log('one\\ntwo'); console.error('three'); process.stdout.write(new TextEncoder().encode('föur\\n'))
      }`)
    expect(await invoke({})).toBeNull()
    expect(logLines).toEqual(['one', 'two', 'three', 'föur'])
  })

  it('logs the error that the handler threw', async () => {
    const { lambda, logLines } = await setUpFunction(
      "export const handler = async () => { throw new Error('no luck') }",
    )
    const { requestId } = await lambda.invoke('{}')
    expect(logLines).toEqual([
      expect.stringContaining(`\t${requestId}\tERROR\tInvoke Error\t{"errorType":"Error"`),
    ])
  })
})

describe("a function's payload check", () => {
  it('refuses a request over 6 MB', async () => {
    const { lambda } = await setUpFunction(COUNTER)
    await expect(lambda.invoke(JSON.stringify('x'.repeat(6 * 1024 * 1024)))).rejects.toMatchObject({
      code: 'RequestTooLargeException',
      statusCode: 413,
    })
  })

  it('refuses a request that is not JSON', async () => {
    const { lambda } = await setUpFunction(COUNTER)
    await expect(lambda.invoke('{')).rejects.toMatchObject({ code: 'InvalidRequestContentException' })
  })

  it.each([
    ['over 6 MB', "'x'.repeat(6 * 1024 * 1024)", 'Function.ResponseSizeTooLarge'],
    ['a BigInt', '1n', 'Error'],
    ['circular', '(() => { const a = {}; a.a = a; return a })()', 'Error'],
  ])('turns a response that is %s into an error', async (_name, expression, errorType) => {
    const { lambda } = await setUpFunction(`export const handler = async () => (${expression})`)
    expect((await lambda.invoke('{}')).outcome).toMatchObject({ kind: 'error', error: { errorType } })
  })

  it.each(['undefined', '() => 1'])('responds with null if the handler returns %s', async (expression) => {
    const { invoke } = await setUpFunction(`export const handler = async () => (${expression})`)
    expect(await invoke({})).toBeNull()
  })

  it('reports the type of a thrown value that is not an Error', async () => {
    const { lambda } = await setUpFunction("export const handler = async () => { throw 'text' }")
    expect((await lambda.invoke('{}')).outcome).toEqual({
      kind: 'error',
      error: { errorType: 'string', errorMessage: 'text', trace: [] },
    })
  })
})

it('stopping a function fails its running invocations and refuses new ones', async () => {
  const { lambda, logLine } = await setUpFunction(ENDLESS)
  const busy = lambda.invoke('{"wait":"a"}')
  await logLine('waiting a')
  await lambda.stop()
  expect((await busy).outcome.kind).toBe('error')
  await expect(lambda.invoke('{}')).rejects.toMatchObject({ code: 'ServiceException' })
})

const HOUR = 60 * 60_000

describe('an environment that is frozen between invocations', () => {
  it.each([
    ['responded', ''],
    ['thrown', "throw new Error('failed')"],
  ])('finishes its leftover work in the next invocation after the handler has %s', async (_, ending) => {
    const { lambda, clock, invoke } = await setUpFunction(`
      let leftover
      export const handler = async ({ isFirst }) => {
        if (!isFirst) return leftover
        leftover = new Promise((resolve) => setTimeout(() => resolve(Date.now()), 60_000))
        ${ending}
      }`)
    await lambda.invoke('{"isFirst":true}')
    await clock.advance(HOUR)
    // Starting a second environment takes real time. If the first were not frozen, its timer would fire meanwhile.
    await (await setUpFunction('export const handler = async () => {}')).invoke({})
    await clock.advance(HOUR)
    const thawedAt = clock.now()
    // A thread's clock reads whole milliseconds.
    expect(await invoke({})).toBeGreaterThanOrEqual(thawedAt - 1)
  })

  it('drops its leftover work if it is killed first', async () => {
    const { lambda, clock, invoke, logLines } = await setUpFunction(`
      export const handler = async ({ mail }) => {
        if (mail) setTimeout(() => console.log('mail sent'), 60_000)
      }`)
    await invoke({ mail: true })
    await clock.advance(HOUR)
    await (await setUpFunction('export const handler = async () => {}')).invoke({})
    await lambda.kill()
    await invoke({})
    expect(logLines).toEqual([])
  })

  it('fails the next invocation if its leftover work throws', async () => {
    const { clock, invoke } = await setUpFunction(`
      export const handler = async ({ isFirst }) => {
        if (isFirst) setTimeout(() => { throw new Error('left over') }, 60_000)
        else await new Promise((resolve) => setTimeout(resolve, 1))
      }`)
    await invoke({ isFirst: true })
    await clock.advance(HOUR)
    await expect(invoke({})).rejects.toThrow('left over')
    await expect(invoke({})).resolves.toBeNull()
  })

  it('keeps running if the handler returns no promise', async () => {
    const { clock, invoke, logLine } = await setUpFunction(
      `export const handler = () => { setTimeout(() => console.log('finished'), 60_000) }`,
    )
    await invoke({})
    await clock.advance(HOUR)
    expect(await logLine('finished')).toBe('finished')
  })
})

describe("a function's application log level", () => {
  const TALKATIVE = `
    const timestamp = new Date().toISOString()
    const write = (line) => process.stdout.write(JSON.stringify(line) + '\\n')
    export const handler = async () => {
      console.debug('said debug')
      console.log('said log')
      console.warn('said warn')
      process.stderr.write('said text\\n')
      write({ message: 'said bare' })
      write({ level: 'ERROR', message: 'said timeless' })
      write({ level: 'warn', timestamp, message: 'said labelled' })
      console.error('end')
    }`

  it.each([
    [{}, ['debug', 'log', 'warn', 'text', 'bare', 'timeless', 'labelled']],
    [{ LogFormat: 'JSON' }, ['log', 'warn', 'text', 'bare', 'timeless', 'labelled']],
    [{ LogFormat: 'JSON', ApplicationLogLevel: 'WARN' }, ['warn', 'labelled']],
  ])('with %j lets through what Lambda does', async (LoggingConfig, kept) => {
    const { invoke, logLine, logLines } = await setUpFunction(TALKATIVE, { properties: { LoggingConfig } })
    await invoke({})
    await logLine('end')
    expect(logLines.flatMap((line) => /said (\w+)/.exec(line)?.[1] ?? [])).toEqual(kept)
  })
})
