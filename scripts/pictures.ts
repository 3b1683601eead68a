import { readFile } from 'node:fs/promises'
import { instance } from '@viz-js/viz'
import { DROP, DROP_SCHEDULED, TRANSITIONS, type Transition } from '../lib/store/transitions.js'

/** Renders the docs' diagrams as SVG, by path. The output is the same on every machine, because no system fonts are used. */
export async function drawPictures(): Promise<ReadonlyMap<string, string>> {
  const graphviz = await instance()
  const sources = {
    'docs/architecture.svg': await readFile('docs/architecture.dot', 'utf8'),
    'docs/duplicate.svg': await readFile('docs/duplicate.dot', 'utf8'),
    'docs/failing-event.svg': await readFile('docs/failing-event.dot', 'utf8'),
    'docs/row-states.svg': rowStates(),
  }
  return new Map(
    Object.entries(sources).map(([path, dot]) => [path, graphviz.renderString(dot, { format: 'svg' })]),
  )
}

/** The state machine of a row, as a Graphviz graph. Transitions between the same two states share an arrow. */
function rowStates(): string {
  const arrows = new Map<string, string[]>([
    ['start -> PENDING', ['your transaction']],
    ['PUBLISHED -> deleted', ['TTL']],
  ])
  for (const [name, transition] of Object.entries({
    ...TRANSITIONS,
    drop: DROP,
    dropScheduled: DROP_SCHEDULED,
  }))
    for (const from of statusesBefore(transition)) {
      const arrow = `${from} -> ${statusAfter(transition) ?? from}`
      arrows.set(arrow, [...(arrows.get(arrow) ?? []), name])
    }
  return `digraph row {
    rankdir=LR bgcolor="#ffffff" pad=0.25 nodesep=0.5
    node [fontname="Helvetica,Arial,sans-serif" fontsize=13 shape=box style="rounded,filled" margin="0.26,0.13"]
    edge [fontname="Helvetica,Arial,sans-serif" fontsize=11 fontcolor="#57606a" color="#57606a" arrowsize=0.7]
    start [shape=point color="#57606a"]
    PENDING [fillcolor="#ddf4ff" color="#54aeff"]
    PUBLISHED [fillcolor="#dafbe1" color="#4ac26b"]
    DEAD [fillcolor="#ffebe9" color="#ff8182"]
    deleted [fillcolor="#f6f8fa" color="#8c959f"]
    ${[...arrows].map(([arrow, names]) => `${arrow} [label="${names.join('\\n')}"]`).join('\n')}
  }`
}

function statusesBefore({ when }: Transition): readonly string[] {
  return when
    .filter(({ attribute }) => attribute === 'status')
    .flatMap((clause): readonly string[] =>
      'isOneOf' in clause ? clause.isOneOf : 'literal' in clause.equals ? [clause.equals.literal] : [],
    )
}

/** Undefined if the transition keeps the status. */
function statusAfter({ deletes, set: { status } }: Transition): string | undefined {
  if (deletes) return 'deleted'
  return status !== undefined && 'literal' in status ? status.literal : undefined
}
