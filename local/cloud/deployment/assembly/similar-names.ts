/** Sorts names by how much they resemble the wanted one, the most similar first. */
export function bySimilarity(names: readonly string[], wanted: string): readonly string[] {
  // A path's last part counts again, because a resource is often looked for in the wrong stack.
  const score = (name: string): number => overlap(name, wanted) + overlap(lastPart(name), lastPart(wanted))
  return [...names].sort((a, b) => score(b) - score(a))
}

function lastPart(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}

/** The share of letter pairs that both texts have, from 0 to 1. */
function overlap(first: string, second: string): number {
  const [a, b] = [pairsOf(first), pairsOf(second)]
  return a.intersection(b).size / Math.max(a.size, b.size, 1)
}

function pairsOf(text: string): ReadonlySet<string> {
  return new Set(Array.from(text, (_, index) => text.slice(index, index + 2).toLowerCase()))
}
