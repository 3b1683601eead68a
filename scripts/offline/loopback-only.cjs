// Preload this with `node --require`. It refuses every connection and name lookup that would leave this machine,
// before it reaches the system. Many callers swallow that error, so it also appends each refusal to the file named
// by REFUSED_HOSTS_FILE. It is JavaScript because it runs before any TypeScript loader.
const dns = require('node:dns')
const { appendFileSync } = require('node:fs')
const { syncBuiltinESMExports } = require('node:module')
const net = require('node:net')
const threads = require('node:worker_threads')

const LOOPBACK = /^((.+\.)?localhost|(::ffff:)?127(\.\d{1,3}){3}|::1)$/i
const FILE = 'REFUSED_HOSTS_FILE'

/** @param {string} host @returns {Error} */
function refuse(host) {
  const file = process.env[FILE] ?? threads.getEnvironmentData(FILE)
  if (file) appendFileSync(file, `${host} (${process.argv.slice(1, 3).join(' ')})\n`)
  return Object.assign(new Error(`Refused to contact ${host}: only loopback is allowed here`), {
    code: 'ENOTFOUND',
  })
}

/** A test can give a made-up host its own `lookup`. @param {Function} lookup @returns {Function} */
function onlyToLoopback(lookup) {
  return (host, options, done) =>
    lookup(host, options, (error, found, family) => {
      const addresses = Array.isArray(found) ? found.map(({ address }) => address) : [found]
      if (error || addresses.every((address) => LOOPBACK.test(address))) done(error, found, family)
      else setImmediate(done, refuse(host))
    })
}

/** HTTP, TLS and fetch all end up in this method. */
function guardConnections() {
  const { connect } = net.Socket.prototype
  net.Socket.prototype.connect = function (...args) {
    // Node's own callers pass their arguments as one array.
    const [first, second] = args.flat()
    const host = typeof first === 'object' ? !first.path && first.host : second
    if (!host || typeof host !== 'string' || LOOPBACK.test(host)) return connect.apply(this, args)
    // An IP address is never looked up.
    if (typeof first.lookup === 'function' && !net.isIP(host)) {
      const onConnect = typeof second === 'function' ? [second] : []
      return connect.call(this, { ...first, lookup: onlyToLoopback(first.lookup) }, ...onConnect)
    }
    const error = refuse(host)
    // Writes wait while a socket connects, so the caller gets this error and no other.
    this.connecting = true
    setImmediate(() => this.destroy(error))
    return this
  }
}

function guardLookups() {
  for (const api of [dns, dns.promises, dns.Resolver.prototype, dns.promises.Resolver.prototype])
    for (const name of Object.keys(api).filter((key) => /^(lookup|resolve|reverse)/.test(key))) {
      api[name] = new Proxy(api[name], {
        apply(original, self, args) {
          const [host] = args
          if (name === 'lookup' && (!host || net.isIP(host) || LOOPBACK.test(host)))
            return original.apply(self, args)
          const callback = args.at(-1)
          if (typeof callback !== 'function') return Promise.reject(refuse(host))
          process.nextTick(callback, refuse(host))
        },
      })
    }
}

/** The local cloud runs functions in worker threads that inherit neither flags nor variables. */
function guardWorkers() {
  threads.Worker = class extends threads.Worker {
    constructor(entry, options) {
      if (process.env[FILE]) threads.setEnvironmentData(FILE, process.env[FILE])
      const execArgv = options?.execArgv && [...options.execArgv, '--require', __filename]
      super(entry, { ...options, execArgv })
    }
  }
}

const [, program = '', command] = process.argv
const installsPackages = /\bnpm(-cli\.js)?$/.test(program) && (command === 'install' || command === 'ci')
if (!installsPackages) {
  guardConnections()
  guardLookups()
  guardWorkers()
  syncBuiltinESMExports()
}
