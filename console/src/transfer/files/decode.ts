// Bytes to text, by the rules of docs/files.md: UTF-8, or UTF-16 with a byte order mark. Properties may be in Latin-1.
import { FileFault, lineAt } from './fault';

const MARKS = { 'UTF-8': [0xef, 0xbb, 0xbf], 'UTF-16LE': [0xff, 0xfe], 'UTF-16BE': [0xfe, 0xff] };
const ZERO_BYTE =
  'A zero byte shows that the file is binary, UTF-32, or UTF-16 without a byte order mark. Save it as UTF-8.';

function textOf(bytes: Uint8Array, mayBeLatin1: boolean): string {
  const marked = Object.entries(MARKS).find(([, mark]) => mark.every((byte, at) => bytes[at] === byte))?.[0];
  const encoding = marked ?? 'UTF-8';
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    // To a TextDecoder, "latin1" means Windows-1252, which Java does not read.
    if (mayBeLatin1 && !marked) return Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
    const lossy = new TextDecoder(encoding).decode(bytes);
    const line = lineAt(lossy, lossy.indexOf('\ufffd'));
    throw new FileFault(`The file is not ${encoding} here, or is cut off. Save it as UTF-8.`, line);
  }
}

/** The text without byte order marks. Refuses the traces of accidents, which a tolerant syntax would take for values. */
export function decode(bytes: Uint8Array, mayBeLatin1 = false): string {
  const text = textOf(bytes, mayBeLatin1).replace(/^\ufeff+/, '');
  // UTF-32 and unmarked UTF-16 often decode without an error, but their ASCII characters then come with zeros.
  const zero = text.indexOf('\0');
  const conflict = text.search(/^<{7} /m);
  if (zero >= 0) throw new FileFault(ZERO_BYTE, lineAt(text, zero));
  if (text.startsWith('{\\rtf')) throw new FileFault('The file is rich text (RTF). Save it as plain text.');
  if (conflict >= 0 && /^>{7} /m.test(text))
    throw new FileFault('An unresolved merge conflict begins here.', lineAt(text, conflict));
  return text;
}
