import childProcess from 'node:child_process'
import { syncBuiltinESMExports } from 'node:module'
import { Socket } from 'node:net'
import { parseConnectArguments } from './connect-arguments.js'

/** The domains of AWS's endpoints in its public partitions. https://docs.aws.amazon.com/general/latest/gr/rande.html */
const AWS_DOMAIN = /(^|\.)(amazonaws\.(com|com\.cn|eu)|amazonwebservices\.(com\.cn|eu))$|\.aws$/

/** Someone's own server that AWS hosts, such as a partner's API or a database. No SDK calls one by default. */
const HOSTED_SERVER = /\.(execute-api|lambda-url|appsync-api|elb|compute|compute-1|rds|docdb|cache|es)\./

/** An ID that the local cloud made up. An app can build a host's name from it. */
const LOCAL_ID = /stand-in-|^local\d{5}\./

/** Where EC2, ECS and EKS hand out credentials. */
const METADATA_ADDRESS = /^((::ffff:)?169\.254\.(169\.254|170\.2|170\.23)|fd00:ec2::(254|23))$/

/** A package manager with a command that downloads packages, anywhere in a command line. */
const INSTALL_COMMAND =
  /(?:^|[\s/\\"';&|(])(npx|(?:npm|pnpm|yarn|bun|pip3?)(?=(?:\.\w+)?["']?\s(?:[^;&|]*\s)?(?:install|i|ci|add)(?:[\s"';&|)]|$)))(?:\.\w+)?["']?\s/

export function isAwsHost(host: string): boolean {
  const name = host.toLowerCase().replace(/^\[|[\].]$/g, '')
  if (HOSTED_SERVER.test(name) && !LOCAL_ID.test(name)) return false
  return AWS_DOMAIN.test(name) || METADATA_ADDRESS.test(name)
}

/** The package manager that a command line uses to install packages, if it does. */
export function installerIn(commandLine: string): string | undefined {
  return INSTALL_COMMAND.exec(commandLine)?.[1]
}

/**
 * Stops this worker's function from calling the real AWS and from installing packages. It prevents accidents. It is not
 * a sandbox.
 */
export function stayLocal(functionName: string): void {
  refuseAwsHosts(functionName)
  refuseInstalls(functionName)
  // For modules that import these functions by name.
  syncBuiltinESMExports()
}

/** Every client opens its connections with `Socket.connect`, which runs before the name is looked up. */
function refuseAwsHosts(functionName: string): void {
  const logged = new Set<string>()
  Socket.prototype.connect = new Proxy(Socket.prototype.connect, {
    apply(connect, socket: Socket, args: unknown[]) {
      const host = parseConnectArguments(args)?.host
      if (host === undefined || !isAwsHost(host)) return Reflect.apply(connect, socket, args)
      const error = refusal(
        `The local cloud stopped function ${functionName} from calling ${host}, which is the real AWS. ` +
          'Remove any hard-coded endpoint, and use a current version 3 of the AWS SDK. ' +
          'For an older SDK, create each client with `endpoint: process.env.AWS_ENDPOINT_URL`.',
      )
      // Log it too, because `fetch` hides the message and an SDK may retry until the function times out.
      if (!logged.has(host)) process.stderr.write(`${error.message}\n`)
      logged.add(host)
      return failToConnect(socket, error)
    },
  })
}

export function failToConnect(socket: Socket, error: Error): Socket {
  // A socket that is connecting queues its writes, so they cannot fail with a different error first.
  Object.assign(socket, { connecting: true })
  setImmediate(() => socket.destroy(error))
  return socket
}

/** The CDK's `AwsCustomResource` runs `npm install` by default. If that fails, it uses the SDK that is already there. */
function refuseInstalls(functionName: string): void {
  const guard = (owner: object, method: string, wordsOf: (args: readonly unknown[]) => unknown[]): void => {
    const guarded = new Proxy(Reflect.get(owner, method), {
      apply(start, self, args: unknown[]) {
        const words = wordsOf(args).flat()
        const installer = installerIn(words.filter((word) => typeof word === 'string').join(' '))
        if (installer === undefined) return Reflect.apply(start, self, args)
        throw refusal(
          `The local cloud stopped function ${functionName} from installing packages with ${installer}. ` +
            'Add the package to your project instead.',
        )
      },
    })
    Reflect.set(owner, method, guarded)
  }
  for (const method of ['execSync', 'execFileSync', 'spawnSync'])
    guard(childProcess, method, (args) => [...args])
  // All the asynchronous functions end up here.
  guard(childProcess.ChildProcess.prototype, 'spawn', ([options]) => [Reflect.get(Object(options), 'args')])
}

export function refusal(message: string): Error {
  return Object.assign(new Error(message), { name: 'LocalCloudError' })
}
