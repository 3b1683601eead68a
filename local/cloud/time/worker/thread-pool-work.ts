import crypto from 'node:crypto'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { Transform } from 'node:stream'
import { isPromise } from 'node:util/types'
import zlib from 'node:zlib'

type Callable = (this: unknown, ...args: unknown[]) => unknown

/** Functions of node:crypto that work in another thread when they are given a callback. */
const WITH_CALLBACK = [
  'argon2',
  'checkPrime',
  'decapsulate',
  'diffieHellman',
  'encapsulate',
  'generateKey',
  'generateKeyPair',
  'generatePrime',
  'hkdf',
  'pbkdf2',
  'randomBytes',
  'randomFill',
  'randomInt',
  'scrypt',
  'sign',
  'verify',
] as const

/** An operation that ends by itself has a synchronous form too. That leaves out watchers and streams. */
function operationsOf(module: object): string[] {
  return Object.keys(module).filter((name) => `${name}Sync` in module)
}

/**
 * Whether an argument is a stream to write, or has a `filter` for `cp`. Such a call is not counted, because it may only be
 * waiting for a timer. Node shows each of its reads and writes anyway.
 */
function runsCallersCode(argument: unknown): boolean {
  return Symbol.asyncIterator in Object(argument) || Object.hasOwn(Object(argument), 'filter')
}

/**
 * Counts the work in other threads that `process.getActiveResourcesInfo` does not show: compression, cryptography, compiling
 * WebAssembly and some file operations. It wraps those functions, because hooks on every asynchronous resource
 * would make each of the function's promises ten times slower.
 */
export class ThreadPoolWork {
  #inFlight = 0

  get inFlight(): number {
    return this.#inFlight
  }

  install(): void {
    for (const name of WITH_CALLBACK) this.#replace(crypto, name, (original) => this.#withCallback(original))
    const subtle: object = Object.getPrototypeOf(crypto.webcrypto.subtle)
    for (const name of Object.getOwnPropertyNames(subtle)) {
      if (name !== 'constructor') this.#replace(subtle, name, (original) => this.#withPromise(original))
    }
    for (const name of ['compile', 'instantiate'])
      this.#replace(Reflect.get(globalThis, 'WebAssembly'), name, (original) => this.#withPromise(original))
    for (const name of operationsOf(fs)) {
      this.#replace(fs, name, (original) => this.#withCallback(original))
      this.#replace(fs.promises, name, (original) => this.#withPromise(original))
    }
    // `gzip` and its like bypass their stream's `_transform`.
    for (const name of operationsOf(zlib))
      this.#replace(zlib, name, (original) => this.#withCallback(original))
    for (let streams: object = zlib.Gzip.prototype; streams !== Object.prototype;) {
      for (const name of ['_transform', '_flush']) {
        if (Object.hasOwn(streams, name))
          this.#replace(streams, name, (original) => this.#withCallback(original))
      }
      // All compression formats share this base class, so stop here.
      if (Object.hasOwn(streams, '_transform')) break
      streams = Object.getPrototypeOf(streams)
    }
    syncBuiltinESMExports()
  }

  #replace(target: object, name: string, wrap: (original: Callable) => Callable): void {
    const original: unknown = Reflect.get(target, name)
    if (typeof original !== 'function') return
    const wrapped = wrap(original as Callable)
    // Copy the original's properties, including those that `util.promisify` looks for.
    Object.defineProperties(wrapped, Object.getOwnPropertyDescriptors(original))
    Object.defineProperty(target, name, { value: wrapped, configurable: true, writable: true })
  }

  #withCallback(original: Callable): Callable {
    const begin = (): (() => void) => this.#begin()
    return function wrapped(this: unknown, ...args: unknown[]): unknown {
      const callback = args.at(-1)
      if (typeof callback !== 'function' || args.some(runsCallersCode))
        return Reflect.apply(original, this, args)
      const end = begin()
      // On bad input, zlib closes its stream and never calls back.
      const stream = this instanceof Transform ? this.once('close', end) : undefined
      const ended = function (this: unknown, ...results: unknown[]): unknown {
        stream?.off('close', end)
        end()
        return Reflect.apply(callback, this, results)
      }
      try {
        return Reflect.apply(original, this, [...args.slice(0, -1), ended])
      } catch (error) {
        end()
        throw error
      }
    }
  }

  #withPromise(original: Callable): Callable {
    const begin = (): (() => void) => this.#begin()
    return function wrapped(this: unknown, ...args: unknown[]): unknown {
      const result = Reflect.apply(original, this, args)
      if (!isPromise(result) || args.some(runsCallersCode)) return result
      // The caller gets the new promise, so a rejection that it ignores is still unhandled.
      return result.finally(begin())
    }
  }

  #begin(): () => void {
    this.#inFlight += 1
    let isOver = false
    return () => {
      if (!isOver) this.#inFlight -= 1
      isOver = true
    }
  }
}
