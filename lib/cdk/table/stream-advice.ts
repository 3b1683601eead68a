// A table has only one stream, which other code may read. So a message that asks for another view type first offers a
// separate table, and says what the change does.

export const USE_OWN_TABLE: string =
  'give the outbox a table of its own: leave out `table`. Your table can still take part in each transaction, ' +
  'if your reads and writes have its `TableName`'

export const VIEW_TYPE_CAUTION: string =
  'Changing the view type replaces the stream, so its readers need the new ARN, and can miss changes'
