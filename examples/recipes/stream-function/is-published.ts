import type { DynamoDBRecord } from 'aws-lambda'

export function isPublished({ dynamodb }: DynamoDBRecord): boolean {
  const publishedId = dynamodb?.NewImage?.['publishedId']?.S
  return publishedId !== undefined && publishedId !== dynamodb?.OldImage?.['publishedId']?.S
}
