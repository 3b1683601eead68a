// A model of what IAM and CloudFormation refuse while stacks are deployed one by one. The local cloud does not enforce it.

import type { App } from 'aws-cdk-lib'

interface Value {
  readonly Ref?: string
  readonly 'Fn::ImportValue'?: string
  readonly 'Fn::GetStackOutput'?: { readonly StackName: string; readonly OutputName: string }
}

interface Resource {
  readonly Type: string
  readonly Properties: { RoleName?: Value; Roles?: Value[]; ManagedPolicyArns?: Value[] }
}

/** Resources and outputs are named `<stack>:<logical ID>`. */
interface StackState {
  /** Its roles, policies and outputs. */
  readonly has: readonly string[]
  /** Each is a role and a policy, with a space between them. */
  readonly attachments: readonly string[]
  /** The outputs of other stacks that it needs while it is deployed. */
  readonly reads: readonly string[]
  /** The outputs of other stacks that it needs for as long as it exists. */
  readonly imports: readonly string[]
}

/** The stacks by name, in the order of `cdk deploy --all`. */
export type AppState = ReadonlyMap<string, StackState>

function outputOf(value: Value): string | undefined {
  const weak = value['Fn::GetStackOutput']
  return weak ? `${weak.StackName}:${weak.OutputName}` : value['Fn::ImportValue']
}

export function readAttachments(app: App): AppState {
  const stacks = app.synth().stacks.map(({ id, template }) => ({
    id,
    outputs: Object.entries<{ Value: Value }>(template.Outputs ?? {}),
    resources: Object.entries<Resource>(template.Resources).filter(([, { Type }]) =>
      /IAM::(Role|ManagedPolicy)$/.test(Type),
    ),
  }))
  // Another stack finds a resource through an output, or a role by its name.
  const targets = new Map<string, string>()
  for (const { id, outputs, resources } of stacks) {
    for (const [name, { Value }] of outputs) targets.set(`${id}:${name}`, `${id}:${Value.Ref}`)
    for (const [name, { Properties }] of resources)
      if (Properties.RoleName) targets.set(JSON.stringify(Properties.RoleName), `${id}:${name}`)
  }
  return new Map(
    stacks.map(({ id, outputs, resources }) => {
      const find = (value: Value): string | undefined =>
        value.Ref ? `${id}:${value.Ref}` : targets.get(outputOf(value) ?? JSON.stringify(value))
      const values = resources.flatMap(
        ([, { Properties }]) => Properties.Roles ?? Properties.ManagedPolicyArns ?? [],
      )
      const state = {
        has: [...outputs, ...resources].map(([name]) => `${id}:${name}`),
        attachments: resources.flatMap(([name, { Properties }]) => {
          const { Roles = [], ManagedPolicyArns = [] } = Properties
          return [
            ...Roles.map((role) => `${find(role)} ${id}:${name}`),
            ...ManagedPolicyArns.filter(find).map((policy) => `${id}:${name} ${find(policy)}`),
          ]
        }),
        reads: values.flatMap((value) => outputOf(value) ?? []),
        imports: values.flatMap((value) => value['Fn::ImportValue'] ?? []),
      }
      return [id, state]
    }),
  )
}

export function listAll(app: AppState, part: keyof StackState): string[] {
  return [...app.values()].flatMap((stack) => stack[part])
}

/** Returns `deployed`, or what goes wrong. */
export function deploy(from: AppState, to: AppState, order: Iterable<string> = to.keys()): string {
  const now = new Map(from)
  const attached = new Set(listAll(from, 'attachments'))
  const exists = (names: string): boolean =>
    names.split(' ').every((name) => listAll(now, 'has').includes(name))
  for (const id of order) {
    const [before, next] = [now.get(id)?.attachments ?? [], to.get(id) as StackState]
    now.set(id, next)
    if (![...next.attachments, ...next.reads].every(exists)) return `${id} needs what does not exist`
    if (!listAll(now, 'imports').every(exists)) return `${id} removes an export in use`
    for (const one of before) if (!next.attachments.includes(one)) attached.delete(one)
    for (const one of next.attachments) if (!before.includes(one)) attached.add(one)
    if (![...attached].every(exists)) return `${id} deletes what is still attached`
  }
  return listAll(to, 'attachments').every((one) => attached.has(one)) ? 'deployed' : 'a role loses a policy'
}
