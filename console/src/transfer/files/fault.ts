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

export const EMPTY = 'The file is empty, or has only comments. An empty document is written as {} in JSON or YAML.';
export const NOT_FINITE = 'This number is too large, or is no number. Put quotes around it if it is text.';
