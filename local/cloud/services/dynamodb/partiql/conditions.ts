import { afterBrackets, isSymbol, literal, nameOf, type PartiqlToken, upper } from './tokens.js'

/**
 * The values that a WHERE clause requires for the key. They come from every `key = value` and `key IN [values]` that is
 * joined by AND. Returns none if the clause has OR, NOT or syntax that is not parsed here, because then an item with
 * any key could match.
 */
export function requiredValues(
  conditions: readonly PartiqlToken[],
  key: string,
  parameters: readonly unknown[],
): readonly unknown[] {
  const reader = new ConditionReader(conditions, key, parameters)
  return reader.all() ? reader.values : []
}

/**
 * The key of the item that an UPDATE or DELETE writes. Each condition that AND joins is read alone, so that another
 * condition, such as `(a = 1 OR a = 2)`, cannot hide the key from a Deny.
 */
export function writtenValues(
  conditions: readonly PartiqlToken[],
  key: string,
  parameters: readonly unknown[],
): readonly unknown[] {
  return conjuncts(conditions).flatMap((condition) =>
    isSymbol(condition[0], '(') && afterBrackets(condition, 0) === condition.length
      ? writtenValues(condition.slice(1, -1), key, parameters)
      : requiredValues(condition, key, parameters),
  )
}

/** Splits at each AND outside brackets. With an OR outside brackets no part has to hold, so there are none. */
function conjuncts(tokens: readonly PartiqlToken[]): readonly (readonly PartiqlToken[])[] {
  const parts: (readonly PartiqlToken[])[] = []
  let start = 0
  for (let at = 0; at < tokens.length; at = afterBrackets(tokens, at)) {
    if (upper(tokens[at]) === 'OR') return []
    if (upper(tokens[at]) !== 'AND') continue
    parts.push(tokens.slice(start, at))
    start = at + 1
  }
  return [...parts, tokens.slice(start)]
}

/** A parser for conditions. Each method consumes tokens, and returns whether they had the form that it expects. */
class ConditionReader {
  readonly values: unknown[] = []
  readonly #tokens: readonly PartiqlToken[]
  readonly #key: string
  readonly #parameters: readonly unknown[]
  #at = 0

  constructor(tokens: readonly PartiqlToken[], key: string, parameters: readonly unknown[]) {
    this.#tokens = tokens
    this.#key = key
    this.#parameters = parameters
  }

  all(): boolean {
    return this.#conjunction() && (this.#at === this.#tokens.length || this.#word('ORDER'))
  }

  #conjunction(): boolean {
    do {
      const isRead = this.#symbol('(') ? this.#conjunction() && this.#symbol(')') : this.#condition()
      if (!isRead) return false
    } while (this.#word('AND'))
    return true
  }

  #condition(): boolean {
    const left = this.#operand()
    if (left === undefined) return false
    if (this.#symbol('=')) return this.#equals(left)
    if (this.#symbol('<', '>', '<=', '>=', '<>', '!=')) return this.#operand() !== undefined
    if (this.#word('BETWEEN'))
      return this.#operand() !== undefined && this.#word('AND') && this.#operand() !== undefined
    if (this.#word('IN')) return this.#in(left)
    if (this.#word('IS')) {
      this.#word('NOT')
      return this.#word('MISSING', 'NULL')
    }
    // The only other valid condition is a call of a boolean function.
    return isSymbol(left.at(-1), ')')
  }

  #equals(left: readonly PartiqlToken[]): boolean {
    const right = this.#operand()
    if (right === undefined) return false
    for (const [one, other] of [
      [left, right],
      [right, left],
    ] as const) {
      if (this.#isKey(one)) this.#require(other)
    }
    return true
  }

  #in(left: readonly PartiqlToken[]): boolean {
    if (!isSymbol(this.#tokens[this.#at], '[', '(')) return false
    const end = afterBrackets(this.#tokens, this.#at)
    const members = this.#tokens.slice(this.#at + 1, end - 1).filter((token) => !isSymbol(token, ','))
    this.#at = end
    if (!this.#isKey(left)) return true
    if (members.some((member) => literal(member, this.#parameters) === undefined)) return false
    for (const member of members) this.#require([member])
    return true
  }

  /** A path, a literal, a list or struct, or a function with its arguments. */
  #operand(): readonly PartiqlToken[] | undefined {
    const from = this.#at
    const first = this.#tokens[from]
    if (isSymbol(first, '[', '{', '<<')) this.#at = afterBrackets(this.#tokens, from)
    else if (first === undefined || first.kind === 'symbol') return undefined
    else if (nameOf(first) === undefined) {
      if (first.kind === 'word' && !['TRUE', 'FALSE', 'NULL'].includes(upper(first))) return undefined
      this.#at += 1
    } else this.#path()
    return this.#tokens.slice(from, this.#at)
  }

  #path(): void {
    this.#at += 1
    if (isSymbol(this.#tokens[this.#at], '(')) {
      this.#at = afterBrackets(this.#tokens, this.#at)
      return
    }
    while (isSymbol(this.#tokens[this.#at], '.', '['))
      this.#at = isSymbol(this.#tokens[this.#at], '.') ? this.#at + 2 : afterBrackets(this.#tokens, this.#at)
  }

  #isKey(operand: readonly PartiqlToken[]): boolean {
    return operand.length === 1 && nameOf(operand[0]) === this.#key
  }

  #require(operand: readonly PartiqlToken[]): void {
    const value = operand.length === 1 ? literal(operand[0], this.#parameters) : undefined
    if (value !== undefined) this.values.push(value)
  }

  #symbol(...symbols: readonly string[]): boolean {
    const isThere = isSymbol(this.#tokens[this.#at], ...symbols)
    if (isThere) this.#at += 1
    return isThere
  }

  #word(...words: readonly string[]): boolean {
    const isThere = words.includes(upper(this.#tokens[this.#at]))
    if (isThere) this.#at += 1
    return isThere
  }
}
