// Strings of several lines in JSON text. A config whose document is one string is a text, such as nginx.conf.
import { parseTree } from 'jsonc-parser';
import { isSealed, masked } from './secret';

/** The characters of a text that a list shows. */
const EXCERPT_MAX = 80;

/** The string that JSON text is, unless it is another value or a secret. */
export function stringOf(json = ''): string | undefined {
  if (!json.startsWith('"') || isSealed(json)) return undefined;
  try {
    return String(JSON.parse(json));
  } catch {
    return undefined;
  }
}

/** Whether a string in JSON text has a line break. */
export const hasLines = (json = ''): boolean => /\\n|\\u000[aA]/.test(json.replaceAll('\\\\', ''));

/** The lines of a text, each with its ending. */
export const linesOf = (text: string): string[] => text.match(/[^\n]*\n|[^\n]+/g) ?? [];

/** A value for a list: the start of a text on one line, or else JSON without secrets. The server may have cut `json`. */
export function excerpt(json: string): string {
  if (!json.startsWith('"') || !hasLines(json)) return masked(json);
  const isCut = json.endsWith('…');
  const text = String(parseTree(isCut ? json.slice(0, -1) : json)?.value);
  // A character may have two code units.
  const start = text.slice(0, 2 * EXCERPT_MAX + 1);
  const characters = [...start.replace(/\r?\n/g, '↵').replace(/\p{Bidi_Control}/gu, '\ufffd')];
  return characters.slice(0, EXCERPT_MAX).join('') + (isCut || characters.length > EXCERPT_MAX ? '…' : '');
}
