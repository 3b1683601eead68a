import type { ChildProcess } from 'node:child_process'
import { type AddressInfo, createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { LocalCloudError } from '../../core/errors.js'
import type { Shutdown } from '../../core/shutdown.js'
import { DynamoDbConnection, type DynamoDbEngine } from './dynamodb-engine.js'
import { dynoxideBinary, killDynoxide, missingEngine, spawnDynoxide } from './dynoxide.js'
import { withExpressionChecks } from './expression-checks.js'

/**
 * Connects to the DynamoDB at `endpoint` if one is given. Otherwise starts dynoxide from its npm package.
 * @throws LocalCloudError that says how to get an engine, when neither is available
 */
export async function startDynamoDbEngine(
  endpoint: string | undefined,
  accessKeyId: string,
): Promise<DynamoDbEngine> {
  if (endpoint !== undefined && endpoint !== '') return connectToEndpoint(endpoint, accessKeyId)
  const binary = dynoxideBinary(process.platform, process.arch)
  if (binary !== undefined) return startDynoxide(binary, accessKeyId)
  throw new LocalCloudError(missingEngine(process.platform, process.arch))
}

/**
 * Connects to a DynamoDB that runs elsewhere, for example Amazon's DynamoDB Local.
 * @throws LocalCloudError when it does not respond
 */
async function connectToEndpoint(endpoint: string, accessKeyId: string): Promise<DynamoDbEngine> {
  if (!URL.canParse(endpoint)) {
    throw new LocalCloudError(
      `Expected the DynamoDB endpoint to be a URL such as http://127.0.0.1:8000, got \`${endpoint}\` (string).`,
    )
  }
  const connection = new DynamoDbConnection(endpoint, accessKeyId)
  const headers = {
    'x-amz-target': 'DynamoDB_20120810.ListTables',
    'content-type': 'application/x-amz-json-1.0',
  }
  try {
    await connection.forward(headers, Buffer.from('{}'))
  } catch (cause) {
    connection.close()
    throw new LocalCloudError(
      `Cannot reach DynamoDB at ${endpoint} (option dynamodbEndpoint or environment variable DYNAMODB_ENDPOINT). Start one there, for example: docker run -p 8000:8000 amazon/dynamodb-local`,
      { cause },
    )
  }
  return {
    forward: (callerHeaders, body) => connection.forward(callerHeaders, body),
    shared: true,
    stop: async () => connection.close(),
  }
}

/** Another process can take the free port before the engine listens on it, so the start is retried. */
const ATTEMPTS = 5
/** How many lines of the engine's output to quote when it fails to start. */
const MAX_OUTPUT_LINES = 5

/**
 * Starts dynoxide, in memory.
 * @param binary the path of its executable
 */
export async function startDynoxide(binary: string, accessKeyId: string): Promise<DynamoDbEngine> {
  let failure = ''
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const port = await freePort()
    const child = spawnDynoxide(binary, port)
    const started = await hasStarted(child)
    if (started === true) return running(child, port, accessKeyId)
    failure = started
    await killDynoxide(child)
    if (!/already in use|failed to bind/.test(failure)) break
  }
  throw new LocalCloudError(`dynoxide (${binary}) did not start: ${failure}`)
}

function running(child: ChildProcess, port: number, accessKeyId: string): DynamoDbEngine {
  const connection = new DynamoDbConnection(`http://127.0.0.1:${port}`, accessKeyId)
  return {
    forward: withExpressionChecks((headers, body) => connection.forward(headers, body)),
    shared: false,
    stop: async () => {
      connection.close()
      await killDynoxide(child)
    },
  }
}

/** Resolves to true once the engine reports that it is listening. If it fails, resolves to its output or the error. */
export function hasStarted(child: ChildProcess): Promise<true | string> {
  return new Promise((resolve) => {
    const output: string[] = []
    child.once('error', (error) => resolve(error.message))
    child.once('close', () => resolve(output.join(' ').trim()))
    for (const stream of [child.stdout, child.stderr]) {
      if (stream === null) continue
      createInterface({ input: stream }).on('line', (line) => {
        if (output.length < MAX_OUTPUT_LINES) output.push(line)
        if (line.includes('listening on')) resolve(true)
      })
    }
  })
}

export async function freePort(): Promise<number> {
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  await new Promise((resolve) => server.close(resolve))
  return port
}

/** Starts the engine on first use. If it was started, the shutdown stops it. */
export function lazyEngine(
  endpoint: string | undefined,
  runId: string,
  shutdown: Shutdown,
): () => Promise<DynamoDbEngine> {
  let engine: Promise<DynamoDbEngine> | undefined
  shutdown.add(async () => {
    const started = await engine?.catch(() => undefined)
    await started?.stop()
  })
  return () => {
    engine ??= startDynamoDbEngine(endpoint, `LOCAL${runId}`)
    return engine
  }
}
