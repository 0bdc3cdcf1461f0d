// Why a file cannot be read. No cause quotes a value, which may be a password.

export class FileFault extends Error {
  constructor(cause: string, line?: number) {
    super(line ? `Line ${line}: ${cause}` : cause);
  }
}

/** The line of a position in a text, from 1. */
export const lineAt = (text: string, offset: number): number => text.slice(0, offset).split(/\r\n?|\n/).length;

export function repeated(name: string, first: number, line: number): FileFault {
  return new FileFault(`The key ${JSON.stringify(name)} is also on line ${first}. Remove one.`, line);
}

export const EMPTY = 'The file is empty, or has only comments. An empty document is written as {}.';
/** The spaces that web pages, word processors and input methods put in place of ordinary ones. */
export const ODD_SPACE = '[\\u00a0\\u2002\\u2003\\u2007\\u2009\\u202f\\u3000]';
/** Such a space where an ordinary one would be dropped: at an end of a text without quotes, or before a comment. */
export const STRAY_SPACE = new RegExp(`^${ODD_SPACE}|${ODD_SPACE}(#|$)`);
export const NO_BREAK =
  'The line has a no-break space. Replace it with an ordinary space, or put quotes around the text.';
export const NOT_FINITE = 'This number is too large, or is no number. Put quotes around it if it is text.';
