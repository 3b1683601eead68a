import { CfnResource, type CfnResourceProps, type ITaggableV2, TagManager, TagType } from 'aws-cdk-lib'
import type { Construct } from 'constructs'

/** A resource without a CDK class, whose `Tags` property gets the tags of `Tags.of(…)`. A plain one ignores them. */
export class TaggedResource extends CfnResource implements ITaggableV2 {
  readonly cdkTagManager: TagManager

  constructor(scope: Construct, id: string, { type, properties }: CfnResourceProps) {
    super(scope, id, { type, properties })
    // The CDK writes the tags into the property of this name, which is `tags` by default.
    this.cdkTagManager = new TagManager(TagType.KEY_VALUE, type, undefined, { tagPropertyName: 'Tags' })
  }
}
