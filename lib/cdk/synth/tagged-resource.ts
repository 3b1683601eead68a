import { CfnResource, type CfnResourceProps, type ITaggableV2, TagManager, TagType } from 'aws-cdk-lib'
import type { Construct } from 'constructs'

/** A resource without a CDK class, whose `Tags` property gets the tags of `Tags.of(…)`. A plain one ignores them. */
export class TaggedResource extends CfnResource implements ITaggableV2 {
  readonly cdkTagManager: TagManager

  constructor(scope: Construct, id: string, { type, properties }: CfnResourceProps) {
    const tags = new TagManager(TagType.KEY_VALUE, type)
    super(scope, id, { type, properties: { ...properties, Tags: tags.renderedTags } })
    this.cdkTagManager = tags
  }
}
