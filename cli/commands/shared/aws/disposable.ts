/** Lets `using` destroy a client of the SDK, which has no method for that. */
export function disposable<Client extends { destroy(): void }>(client: Client): Client & Disposable {
  return Object.assign(client, { [Symbol.dispose]: () => client.destroy() })
}
