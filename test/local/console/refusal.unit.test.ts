import { describe, expect, it } from 'vitest'
import { refusal } from '../../../local/console/server/console-server.js'

const PORT = 4000
const own = { host: '127.0.0.1:4000', origin: 'http://127.0.0.1:4000', 'content-type': 'application/json' }

describe('the check of a request to the console', () => {
  it.each([
    ['a page load', 'GET', { host: '127.0.0.1:4000' }],
    ['the host localhost', 'GET', { host: 'localhost:4000' }],
    [
      'a link from another site',
      'GET',
      { host: own.host, 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' },
    ],
    ['a POST from the console page', 'POST', own],
    ['a content type with a charset', 'POST', { ...own, 'content-type': 'application/json; charset=utf-8' }],
  ])('accepts %s', (_, method, headers) => {
    expect(refusal({ method, headers }, PORT)).toBeUndefined()
  })

  it('accepts a host without a port only on port 80', () => {
    const headers = { ...own, host: 'localhost', origin: 'http://localhost' }
    expect(refusal({ method: 'POST', headers }, 80)).toBeUndefined()
    expect(refusal({ method: 'POST', headers }, PORT)).toMatchObject({ status: 403 })
  })

  it.each([
    ['a GET for a foreign host name (DNS rebinding)', 'GET', { host: 'evil.example:4000' }, 403],
    [
      'a POST for a foreign host name, from that origin',
      'POST',
      { ...own, host: 'evil.example:4000', origin: 'http://evil.example:4000' },
      403,
    ],
    ['another port', 'GET', { host: '127.0.0.1:4001' }, 403],
    ['a request without a host', 'GET', {}, 403],
    ['a GET from a foreign origin', 'GET', { ...own, origin: 'https://evil.example' }, 403],
    [
      'an image request from another site',
      'GET',
      { host: own.host, 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'no-cors' },
      403,
    ],
    ['a POST from a foreign origin', 'POST', { ...own, origin: 'https://evil.example' }, 403],
    ['a POST from another local port', 'POST', { ...own, origin: 'http://127.0.0.1:3000' }, 403],
    ['a frame without an origin', 'POST', { ...own, origin: 'null' }, 403],
    ['a POST without an origin', 'POST', { host: own.host, 'content-type': 'application/json' }, 403],
    ['a form post', 'POST', { ...own, 'content-type': 'text/plain' }, 415],
    ['a POST without a content type', 'POST', { host: own.host, origin: own.origin }, 415],
    ['a PUT', 'PUT', own, 405],
  ])('refuses %s', (_, method, headers, status) => {
    expect(refusal({ method, headers }, PORT)).toMatchObject({ status })
  })
})
