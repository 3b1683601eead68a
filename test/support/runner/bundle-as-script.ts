import { transformSync } from 'esbuild'

/** An import of one of Node's modules. A bundle has no others. */
const IMPORT = /(?<=^|[;}\n])import\b[\w$*{},\s]*["'][\w:/]+["'];/g
const HANDLER_EXPORT = /\bexport\{([\w$]+) as handler\};/

/**
 * Rewrites a minified ES module from esbuild as a function of `module`, `require` and `importMeta`. Its default export
 * runs the module, and resolves to the handler. Returns undefined for any other code.
 */
export function bundleAsScript(source: string): string | undefined {
  if (!HANDLER_EXPORT.test(source)) return undefined
  const imports = source.match(IMPORT) ?? []
  // The body goes into a function, because it may have a top-level `await`.
  const body = source.replace(IMPORT, ';').replace(HANDLER_EXPORT, 'return $1;')
  try {
    const { code } = transformSync(`${imports.join('')}export default async()=>{${body}\n}`, {
      format: 'cjs',
      minifyWhitespace: true,
      define: { 'import.meta': 'importMeta' },
      supported: { 'dynamic-import': false },
    })
    return `(function(module,require,importMeta){'use strict';${code}\n})`
  } catch {
    // It still has an import, such as one of a package.
    return undefined
  }
}

/** Like `bundleAsScript`, for a CommonJS bundle. Its default export takes the name of the handler. */
export function commonJsAsScript(source: string): string | undefined {
  try {
    // The function keeps the bundle's scope apart. It also makes an ES module's imports and exports a syntax error.
    const { code } = transformSync(`function load(exports,module,__filename,__dirname){${source}\n}`, {
      minifyWhitespace: true,
      supported: { 'dynamic-import': false },
    })
    return `(function(module,require,{filename,dirname}){module.exports.default=(name)=>{
      const own={exports:{}}
      ${code}load.call(own.exports,own.exports,own,filename,dirname)
      return own.exports[name]}})`
  } catch {
    return undefined
  }
}
