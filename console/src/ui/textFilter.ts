// The rule of every text filter of a list.

/** The lower case of a sigma depends on its place in the word, which may be half typed. */
const folded = (text: string): string => text.toLowerCase().replaceAll('ς', 'σ');

/** Whether each word of `filter` occurs in one of the texts. Case is ignored, and no character is special. */
export function hasWords(filter: string, texts: (string | undefined)[]): boolean {
  const all = folded(texts.join('\n'));
  const words = folded(filter).split(/\s+/);
  return words.every((word) => all.includes(word));
}
