export interface PageLimits {
  /** @default - all pages */
  readonly maxPages?: number
  /** Checked before each request, including the first. */
  readonly shouldStop?: () => boolean
}

/**
 * Reads pages one at a time, as the caller asks for them. The last page has no cursor. If a loop ends without seeing
 * that page, a limit stopped it early. The SDK's paginators have no such limits, and EventBridge has no paginators.
 *
 * @param cursorField the field of a page that says where to continue, such as `NextToken`
 * @param read reads one page. For the first page, it is called without a cursor.
 */
export async function* paginate<
  Field extends string,
  Cursor,
  Page extends { readonly [Name in Field]?: Cursor },
>(
  cursorField: Field,
  read: (cursor?: Cursor) => Promise<Page>,
  { maxPages = Number.POSITIVE_INFINITY, shouldStop }: PageLimits = {},
): AsyncGenerator<Page, undefined> {
  let cursor: Cursor | undefined
  for (let pages = 0; pages < maxPages && shouldStop?.() !== true; pages += 1) {
    const page = await read(cursor)
    cursor = page[cursorField]
    yield page
    if (!cursor) return
  }
}
