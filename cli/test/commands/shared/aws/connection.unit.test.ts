import { expect, it } from 'vitest'
import { proxyUrl } from '../../../../commands/shared/aws/connection.js'

it.each(['u:100%secret', 'CORP\\u:secret', 'u:1/secret', 'u:1#secret', 'u:secret?', 'u:%ffsecret'])(
  'refuses a proxy with the login %s, without printing it',
  (login) => {
    const parse = () => proxyUrl(`http://${login}@127.0.0.1:9`)
    expect(parse).toThrow('Percent-encode')
    expect(parse).not.toThrow('secret')
  },
)

it.each(['http://CORP%5Cu:100%25@127.0.0.1:9', 'u:p@ss@127.0.0.1:9', '127.0.0.1:9'])(
  'finds the host in %s',
  (proxy) => {
    expect(proxyUrl(proxy).host).toBe('127.0.0.1:9')
  },
)
