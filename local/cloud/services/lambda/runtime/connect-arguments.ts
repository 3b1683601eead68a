export interface ConnectTarget {
  readonly host: string
  readonly port: number
  /** Set for a Unix socket or a named pipe. */
  readonly path: unknown
  readonly timeout: number
  /** Set if the caller wants TLS over a connection that it already has. */
  readonly socket: unknown
  readonly onConnect: (() => void) | undefined
}

/**
 * Reads the arguments of `Socket.connect` or `tls.connect`: options, a port and a host, or both. Node's own modules wrap
 * them in an array.
 *
 * @returns `undefined` if they name no host
 */
export function parseConnectArguments(args: readonly unknown[]): ConnectTarget | undefined {
  const all = args.flat()
  const [givenPort, givenHost] = typeof all[0] === 'object' ? [] : all
  const options = Object(all.find((arg) => typeof arg === 'object'))
  const { host = givenHost, port = givenPort, path, timeout, socket } = options
  if (typeof host !== 'string') return undefined
  const onConnect = all.find((arg): arg is () => void => typeof arg === 'function')
  return { host, port: Number(port), path, timeout: timeout ?? 0, socket, onConnect }
}
