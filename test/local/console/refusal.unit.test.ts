import { describe, expect, it } from 'vitest'
import { refusal } from '../../../local/console/server/console-server.js'

const PORT = 4000
const own = { host: '127.0.0.1:4000', origin: 'http://127.0.0.1:4000', 'content-type': 'application/json' }

describe('a request to the console', () => {
  it.each([
    ['a page that is opened', 'GET', { host: '127.0.0.1:4000' }],
    ['by the other name of this machine', 'GET', { host: 'localhost:4000' }],
    [
      'a link from elsewhere',
      'GET',
      { host: own.host, 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' },
    ],
    ['what the page does', 'POST', own],
    ['with a character set', 'POST', { ...own, 'content-type': 'application/json; charset=utf-8' }],
  ])('is answered: %s', (_, method, headers) => {
    expect(refusal({ method, headers }, PORT)).toBeUndefined()
  })

  it('is answered on port 80, which browsers leave out', () => {
    const headers = { ...own, host: 'localhost', origin: 'http://localhost' }
    expect(refusal({ method: 'POST', headers }, 80)).toBeUndefined()
    expect(refusal({ method: 'POST', headers }, PORT)).toMatchObject({ status: 403 })
  })

  it.each([
    ['a name that was made to point here', 'GET', { host: 'evil.example:4000' }, 403],
    [
      'the same, from its own page',
      'POST',
      { ...own, host: 'evil.example:4000', origin: 'http://evil.example:4000' },
      403,
    ],
    ['another port', 'GET', { host: '127.0.0.1:4001' }, 403],
    ['no name', 'GET', {}, 403],
    ['a foreign page that reads', 'GET', { ...own, origin: 'https://evil.example' }, 403],
    [
      'a picture in a foreign page',
      'GET',
      { host: own.host, 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'no-cors' },
      403,
    ],
    ['a foreign page that changes', 'POST', { ...own, origin: 'https://evil.example' }, 403],
    ['another page of this machine', 'POST', { ...own, origin: 'http://127.0.0.1:3000' }, 403],
    ['a frame without an origin', 'POST', { ...own, origin: 'null' }, 403],
    ['nobody says where it comes from', 'POST', { host: own.host, 'content-type': 'application/json' }, 403],
    ['a form', 'POST', { ...own, 'content-type': 'text/plain' }, 415],
    ['no type', 'POST', { host: own.host, origin: own.origin }, 415],
    ['another method', 'PUT', own, 405],
  ])('is refused: %s', (_, method, headers, status) => {
    expect(refusal({ method, headers }, PORT)).toMatchObject({ status })
  })
})
