/**
 * Where today's package may differ from what an earlier release's tests expect. Only two things belong here: a message
 * that was reworded, and a result that was wrong. Anything else that fails is a break, so fix the package.
 *
 * Most exceptions edit an expected value. Some edit a test's input, because the package now refuses that input or treats it
 * differently. Such an edit always needs an upgrade step. Either way, the test still runs with all its other assertions.
 */
interface Exception {
  readonly why: string
  readonly releases: readonly string[]
  /** Each names a file in the release's `test` folder, the text to replace, and its replacement. */
  readonly edits: readonly (readonly [test: string, before: string | RegExp, after: string])[]
}

// biome-ignore format: one edit per line is easier to scan
export const EXCEPTIONS: readonly Exception[] = [
  {
    why: 'Messages were reworded. Their codes and details are the same.',
    releases: ['0.1.0'],
    edits: [
      ['event/definition-options.unit', 'a string that is not empty and holds no', 'a non-empty string without'],
      ['event/denied-fields.unit', 'must not hold', 'must not contain'],
      ['event/event-input.unit', 'be a string that is not empty', 'be a non-empty string'],
      ['event/event-input.unit', 'absent where `aggregateVersion` is given, for', 'left out when `aggregateVersion` is set, because'],
      ['event/json-values.unit', 'Date; turn it into a plain value', 'Date; turn it into a plain value with `toISOString()`'],
      ['event/schema-issues.unit', '; it is at fault. `details.issues` holds the words of the schema', ': Invalid input: expected number, received string'],
      ['event/schema-issues.unit', '; it is at fault, and so are `data.lines[0].sku`, `data.lines[0].price`.', ': Too small: expected string to have >=1 characters; `data.lines[0].sku`: Invalid input: expected string, received number; `data.lines[0].price`'],
      ['event/schema-issues.unit', 'check what needs I/O before you create the event', 'run checks that need I/O before you create the event. zod also returns a promise when a transform throws'],
      ['inbox/consumer.unit', "'`onError` of the consumer has thrown'", "'`onError` threw an error'"],
      ['outbox/cancelled-transaction.unit', 'for the item as it is)', 'for the current item)'],
      ['outbox/conflict-retry.unit', 'Other transactions kept hold of the item of action 1 (Put in table `orders`)', 'Another transaction was writing the item of action 1 (Put in table `orders`), and all retries failed'],
      ['outbox/duplicates.unit', 'The actions 0 and 1 of the transaction concern', 'Actions 0 and 1 of the transaction target'],
      ['outbox/duplicates.unit', 'was committed before;', 'was already committed;'],
      ['outbox/duplicates.unit', 'as \\`create\\` of a definition returned it (a changed copy is none)', "returned by a definition's \\`create\\`, not a copy"],
      ['outbox/no-transaction.unit', 'await all that', 'await everything that'],
      ['outbox/no-transaction.unit', 'The items of this batch were taken already', '`items()` was already called on this batch'],
      ['outbox/options.unit', 'keeps for AWS', 'reserves for AWS'],
      ['outbox/size-limits.unit', 'an item with room for its marks', 'a DynamoDB item, including room for its delivery status'],
      ['outbox/size-limits.unit', 'a shorter id', 'a shorter ID'],
      ['outbox/size-limits.unit', 'actions, its events included', 'actions, including its events'],
    ],
  },
  {
    why: 'A message said "undefined" twice.',
    releases: ['0.1.0', '0.2.0'],
    edits: [['outbox/options.unit', '`undefined` (undefined)', '`undefined`']],
  },
  {
    why: 'A message said "undefined" twice.',
    releases: ['0.3.0'],
    edits: [['outbox/outbox-options.unit', '`undefined` (undefined)', '`undefined`']],
  },
  {
    why: 'The message for an unknown option lists the options that were added.',
    releases: ['0.1.0', '0.2.0'],
    edits: [
      ['event/definition-options.unit', 'upcast, denyFields, got', 'upcast, denyFields, transforms, shape, aggregateIdPath, source, got'],
      ['outbox/options.unit', 'keys, maxEventBytes, traceHeader, contextKeys', 'keys, ttlAttribute, maxEventBytes, traceHeader, tracing, requestContext, contextKeys'],
    ],
  },
  {
    why: 'The message for an unknown option lists the options that were added.',
    releases: ['0.3.0', '0.4.0', '0.5.0'],
    edits: [['event/check-input.unit', 'aggregateIdPath, got', 'aggregateIdPath, source, got']],
  },
  {
    why: '`create` refused a schema that cannot read its own result, which broke writers that worked in 0.1.0.',
    releases: ['0.2.0'],
    edits: [
      ['event/published-data.unit', /const error = thrownBy\(\(\) => create\(schema, \{ x \}\)\)\n.+\n.+/, "expect(create(schema, { x }).data).toHaveProperty('x')"],
      ['event/published-data.unit', /const error = thrownBy\(\(\) => (create\(zod\(z\.any.+)\)\n.+/, 'expect($1.data).toEqual({ x: NOON })'],
    ],
  },
  {
    why: "A consumer's own transform was skipped. It still is if the event does not say what the writer did, so these tests get such an event.",
    releases: ['0.2.0'],
    edits: [['event/published-data.unit', '=> create(z.any(), data)', "=> ({ ...create(z.any(), data), eventId: '01900000-0000-7000-8000-000000000000' })"]],
  },
  {
    why: '`recordOutbox()` refused keys other than pk and sk, which broke tests that worked in 0.1.0. It checks the keys that it is given.',
    releases: ['0.2.0'],
    edits: [['outbox/mistakes.unit', 'recordOutbox()', "recordOutbox({ keys: { partitionKey: 'pk', sortKey: 'sk' } })"]],
  },
  {
    why: "A Deny in the local bus's policy failed one entry. On AWS it fails the whole call.",
    releases: ['0.2.0'],
    edits: [['recipes/shop.int', /expect\(await (events\.send.+)\)\.toMatchObject\(\{\n.+'explicit deny'.+\n.+/, "await expect($1).rejects.toThrow('explicit deny')"]],
  },
  {
    why: 'A function with a timeout of one second never started a handler.',
    releases: ['0.1.0', '0.2.0'],
    edits: [['inbox/consumer.unit', 'getRemainingTimeInMillis: () => 1_000', 'getRemainingTimeInMillis: () => 0']],
  },
  {
    why: 'Events with and without a version were counted together, so `hold` waited for events that never came.',
    releases: ['0.1.0'],
    edits: [
      ['outbox/commit.int', '"eventIndex":0,"eventCount":2', '"eventIndex":0,"eventCount":1'],
      ['outbox/commit.int', '"eventIndex":1,"eventCount":2', '"eventIndex":0,"eventCount":1'],
    ],
  },
  {
    why: "`hold` gave up after 15 minutes, which made dead letters of events that only waited for the outbox's retry.",
    releases: ['0.1.0'],
    edits: [['consumer/effects.int', "advance('14m')", "advance('90m')"]],
  },
  {
    why: "A trace header kept the fields that belong to one hop. One of them makes Lambda stop a chain of events.",
    releases: ['0.1.0'],
    // biome-ignore lint/suspicious/noTemplateCurlyInString: it quotes source code
    edits: [['outbox/event-rows.unit', '.toBe(`${header};Self=1-0`)', '.toBe(header)']],
  },
  {
    why: 'The local bus kept white space that EventBridge removes.',
    releases: ['0.1.0'],
    edits: [['consumer/deliveries.int', '{"cents": $', '{"cents":$']],
  },
  {
    why: 'A consumer without an inbox was refused if it had no name, although only an inbox needs one.',
    releases: ['0.1.0'],
    edits: [['inbox/consumer-options.unit', "['no name', { ...valid,", "['no name', { ...holding,"]],
  },
  {
    why: 'An `undefined` property, or a Date in a field that the schema leaves open, made a request fail that `JSON.stringify` served. These tests now get values that JSON would lose.',
    releases: ['0.1.0', '0.2.0'],
    edits: [
      ['event/json-values.unit', "{ b: undefined } }, 'data.a.b'", "{ b: [undefined] } }, 'data.a.b[0]'"],
      ['event/json-values.unit', /new Date\(0\)( \},\s+'data\.at',\s+)'.+'/, "new Date(Number.NaN)$1'an invalid Date'"],
      ['event/data-stays-out-of-messages.unit', '() => undefined,', '() => [undefined],'],
    ],
  },
  {
    why: "An `undefined` property or an open field's Date was refused, and so was a Date in an idempotency key's input.",
    releases: ['0.3.0'],
    edits: [
      ['event/check-data.unit', "{ b: undefined } }, 'data.a.b'", "{ b: [undefined] } }, 'data.a.b[0]'"],
      ['event/check-data.unit', /new Date\(0\)( \},\s+'data\.at',\s+)'.+'/, "new Date(Number.NaN)$1'an invalid Date'"],
      ['event/check-data.secrets.unit', '() => undefined,', '() => [undefined],'],
      ['outbox/request-record.unit', '[{ at: new Date() },', '[{ at: new Set() },'],
    ],
  },
  {
    why: 'A consumer without an inbox deleted the handled messages before it threw, which lost the work that its caller had not saved yet.',
    releases: ['0.3.0'],
    edits: [
      ['consumer/fail-batch.unit', /toEqual\(\['a', 'b'\]\)\n.+QueueUrl.+/, 'toEqual([])'],
      ['consumer/fail-batch.unit', /toEqual\(\[10, 10, 3\]\)\n.+toEqual\(ids\)/, 'toEqual([])'],
      ['consumer/fail-batch.unit', "toEqual(['before', 'other'])", 'toEqual([])'],
      ['consumer/fail-batch.unit', "toEqual(['a'])", 'toEqual([])'],
      ['consumer/fail-batch.unit', 'could not be deleted (AccessDenied)', 'will arrive again too'],
      ['consumer/fail-batch.int', "aggregateId)).toEqual(['bad'])", "aggregateId).sort()).toEqual(['bad', 'good'])"],
      ['consumer/fail-batch.int', "'handled good'))).toHaveLength(1)", "'handled good'))).toHaveLength(2)"],
    ],
  },
  {
    why: 'One slow event made the rest of its batch fail although there was time left. These tests now use up the time.',
    releases: ['0.3.0'],
    edits: [['consumer/retry.unit', 'left -= 6_000', 'left -= 9_500']],
  },
  {
    why: 'A held event was checked 552 times a day, although it runs from its copy.',
    releases: ['0.3.0'],
    edits: [
      ['consumer/hold.int', /\(3, 60\)/, '(3, 30)'],
      ['consumer/hold.int', '[5, 865]', '[5, 900]'],
    ],
  },
  {
    why: 'A transform that may have run twice was not logged. The values are the same.',
    releases: ['0.3.0'],
    edits: [
      ['event/published-data.transforms.unit', /(toEqual\(\{ x \}\)\n.+)toBe\(0\)/, '$1toBe(1)'],
      ['event/published-data.transforms.unit', /(`on \$\{NOON\}` \}\)\n.+)toBe\(0\)/, '$1toBe(1)'],
      ['event/published-data.transforms.unit', /(fee: 19\.99,\n.+\n.+\n.+)toBe\(0\)/, '$1toBe(1)'],
    ],
  },
  {
    why: 'Events that got a RetryLaterError all came back together. The wait now has jitter, and can be twice as long.',
    releases: ['0.4.0', '0.5.0'],
    edits: [['consumer/tries.unit', 'seconds: 25', 'seconds: 15']],
  },
  {
    why: 'A message explained the older form to everyone. It now links to a page that has both forms.',
    releases: ['0.3.0', '0.4.0', '0.5.0'],
    edits: [['outbox/running-transactions.unit', "'`inbox.outbox`'", "'to a consumer as `outbox`'"]],
  },
  {
    why: "An event under another name failed or was skipped, and the handler '*' lost copies. 0.6.0 handled both.",
    releases: ['0.7.0'],
    edits: [
      ['consumer/message/message.copied-detail.unit', /('\*': vi\.fn\(\) \}\)\n).+/, "$1expect(await deliver(foreign).then(() => 'handled', ({ code }) => code)).toBe(foreign === copy ? 'handled' : 'UNKNOWN_EVENT')"],
      ['consumer/message/message.copied-detail.unit', "deliver({ ...original, 'detail-type': 'test' })", "deliver({ ...copy, 'detail-type': 'test' })"],
      ['consumer/settle/drain.int', "'detail-type': 'OrderPacked' }", "'detail-type': 'OrderPacked', detail: { ...original.detail, parcel: 'p' } }"],
    ],
  },
  {
    why: 'An update of a read item was refused, and the put that the error advised left derived index keys stale. This test now gets two updates of one item.',
    releases: ['0.9.0'],
    edits: [['outbox/reads.unit', /(tx\.update\(.+\))\),\n.+'INVALID_CONFIGURATION',\n.+/, "[$1, $1]), 'DUPLICATE_KEY', /Merge them/,"]],
  },
  {
    why: 'A message now links to a recipe.',
    releases: ['0.1.0', '0.2.0'],
    edits: [['outbox/size-limits.unit', 'publish fewer events', 'publish fewer events. To change many items, see docs/recipes/fan-out.md']],
  },
  {
    why: 'A message now links to a recipe.',
    releases: ['0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0', '0.8.0', '0.9.0'],
    edits: [['outbox/preflight.unit', 'publish fewer events', 'publish fewer events. To change many items, see docs/recipes/fan-out.md']],
  },
  {
    why: "This test reads today's recipes, which now also show commands. A command has no source file.",
    releases: ['0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0', '0.8.0', '0.9.0'],
    edits: [['recipes/pages.unit', 'codeBlocks(page)', "codeBlocks(page).filter(({ language }) => language !== 'sh')"]],
  },
  {
    why: 'The message for a missing variable names one more cause.',
    releases: ['0.1.0', '0.2.0'],
    edits: [['outbox/options.unit', 'expect(error.message).toBe(\n      `Expected the environment variable', 'expect(error.message.replace(/ Under `outbox local.+/, "")).toBe(\n      `Expected the environment variable']],
  },
  {
    why: 'The message for a missing variable names one more cause.',
    releases: ['0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0', '0.8.0', '0.9.0', '0.10.0', '0.11.0', '0.12.0'],
    edits: [['outbox/outbox-options.unit', 'expect(error.message).toBe(\n      `Expected the environment variable', 'expect(error.message.replace(/ Under `outbox local.+/, "")).toBe(\n      `Expected the environment variable']],
  },
  {
    why: 'The message for an unknown member of an event lists `cause`, which was added.',
    releases: ['0.1.0', '0.2.0'],
    edits: [['event/event-input.unit', 'causationId, context, correlationId', 'causationId, cause, context, correlationId']],
  },
  {
    why: 'The message for an unknown member of an event lists `cause`, which was added.',
    releases: ['0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0', '0.8.0', '0.9.0', '0.10.0', '0.11.0', '0.12.0', '0.13.0'],
    edits: [['event/check-input.unit', 'causationId, context, correlationId', 'causationId, cause, context, correlationId']],
  },
  {
    why: 'Throttling or a conflict failed all events of a run, although only one of them was affected.',
    releases: ['0.14.0'],
    edits: [
      ['consumer/batch/batches.unit', "{ sentAt }))).toEqual(failures(0, 1, 2))\n    expect([runs, deadLetters, [...lastTries]]).toEqual([['abc'],", "{ sentAt }))).toEqual(failures(1))\n    expect([runs, deadLetters, [...lastTries]]).toEqual([['abc', ...'abc'],"],
      ['consumer/batch/batches.unit', "[runs.slice(1), deadLetters.length]).toEqual([['a', 'b', 'c'], 1])", "[runs.slice(4), deadLetters.length]).toEqual([['b'], 1])"],
      ['consumer/batch/batches.unit', "toEqual(failures(0, 1, 2))\n    expect(runs).toEqual(['abc'])", "toEqual(failures(0))\n    expect(runs.filter((run) => run !== 'ab')).toEqual(['abc', ...'abc'])"],
      ['consumer/batch/batches.unit', 'failures(0, 1))\n    expect(sizes).toEqual([2, 2, 2])', 'failures())\n    expect(sizes.slice(0, 4)).toEqual([2, 2, 2, 1])'],
      // The recorder cannot read an item after an update, and the second single run now reads what the first has written.
      ['consumer/batch/batches.unit', 'add(0).Key })\n        tx.update(add(events.length))', 'add(0).Key })\n        tx.put({ Item: add(0).Key })'],
      ['consumer/batch/batches.unit', "toEqual(['ab', 'cd', 'e'])", "toEqual(['ab', ...'abcde'])"],
      ['consumer/batch/batches.unit', "toEqual(['abc', 'd', 'efg'])", "toEqual([...'abcdefg'])"],
    ],
  },
]
