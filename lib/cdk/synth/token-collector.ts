import {
  DefaultTokenResolver,
  type IPostProcessor,
  type IResolvable,
  type IResolveContext,
  StringConcat,
} from 'aws-cdk-lib'

/** Resolves a value as the CDK does, and keeps each token that it finds on the way. */
export class TokenCollector extends DefaultTokenResolver {
  readonly tokens: IResolvable[] = []

  constructor() {
    super(new StringConcat())
  }

  override resolveToken(
    token: IResolvable,
    context: IResolveContext,
    postProcessor: IPostProcessor,
  ): unknown {
    this.tokens.push(token)
    return super.resolveToken(token, context, postProcessor)
  }
}
