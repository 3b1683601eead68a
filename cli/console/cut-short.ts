/** Limits a text's length, and marks the cut. */
export function cutShort(text: string, maxCharacters: number): string {
  return text.length > maxCharacters ? `${text.slice(0, maxCharacters)} …` : text
}
