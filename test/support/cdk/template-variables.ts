/** A function's variables in a template, with `name` in place of each value that only the deployment knows. */
export function variablesAsText(variables: object): Record<string, string> {
  return Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, textOf(value)]))
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : (Object(value)['Fn::Join']?.[1].map(textOf).join('') ?? 'name')
}
