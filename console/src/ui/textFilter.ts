// The rule of every text filter of a list.

/** Whether each word of `filter` occurs in one of the texts. Case is ignored, and no character is special. */
export function hasWords(filter: string, texts: (string | undefined)[]): boolean {
  const all = texts.join('\n').toLowerCase();
  const words = filter.toLowerCase().split(/\s+/);
  return words.every((word) => all.includes(word));
}
