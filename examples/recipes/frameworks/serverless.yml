service: notes
provider:
  name: aws
  runtime: nodejs26.x
  iam:
    role:
      managedPolicies:
        - ${cf:NotesOutbox.WriterPolicyArn}
functions:
  writer:
    handler: writer.handler
    environment:
      OUTBOX_TABLE_NAME: ${cf:NotesOutbox.TableName}
      OUTBOX_SOURCE: ${cf:NotesOutbox.Source}
      OUTBOX_PARTITION_KEY: pk
      OUTBOX_SORT_KEY: sk
