// Bytes to text, by the rules of docs/files.md: Unicode in any form. Only properties may be in Latin-1.
import { FileFault, lineAt } from './fault';

/** The first bytes, in hexadecimal, of files that users mistake for text. */
const CONTAINERS = /^(1f8b|28b52ffd|504b0304|d0cf11e0)/;
const ASCII = '(?!00)[0-7].';
/** A byte order mark, or the zero bytes of the first characters, as in YAML 1.2, section 5.2. */
const ENCODINGS = [
  ['utf-32le', `fffe0000|${ASCII}000000`],
  ['utf-32be', `0000feff|000000${ASCII}`],
  ['utf-16le', `fffe|${ASCII}00(..00|$)`],
  ['utf-16be', `feff|00${ASCII}(00|$)`],
] as const;

function utf32(bytes: Uint8Array, isLittle: boolean): string {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let text = '';
  for (let at = 0; at < bytes.length; at += 4) {
    const code = at + 4 <= bytes.length ? view.getUint32(at, isLittle) : Infinity;
    if (code > 0x10ffff || (code >= 0xd800 && code < 0xe000)) throw broken('UTF-32', lineAt(text, text.length));
    text += String.fromCodePoint(code);
  }
  return text;
}

function broken(encoding: string, line: number): FileFault {
  return new FileFault(`The file is not ${encoding} here, or is cut off. Save it as UTF-8.`, line);
}

function unicode(bytes: Uint8Array, encoding: string, mayBeLatin1: boolean): string {
  if (encoding.startsWith('utf-32')) return utf32(bytes, encoding.endsWith('le'));
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    const lossy = new TextDecoder(encoding).decode(bytes);
    // Characters of UTF-8, or letters that only the code pages of Windows have, show another encoding.
    const isLatin1 =
      mayBeLatin1 &&
      encoding === 'utf-8' &&
      !/[\u0080-\ufffc]/.test(lossy) &&
      !bytes.some((byte) => byte >= 0x80 && byte < 0xa0);
    if (isLatin1) return Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
    throw broken(encoding.slice(0, 6).toUpperCase(), lineAt(lossy, lossy.indexOf('\ufffd')));
  }
}

/** The text without byte order marks. Refuses the traces of accidents, which a tolerant syntax would take for values. */
export function decode(bytes: Uint8Array, mayBeLatin1 = false): string {
  const start = Array.from(bytes.subarray(0, 4), (byte) => byte.toString(16).padStart(2, '0')).join('');
  if (CONTAINERS.test(start)) throw new FileFault('The file is compressed, or an office document. It is not text.');
  const encoding = ENCODINGS.find(([, pattern]) => new RegExp(`^(${pattern})`).test(start))?.[0] ?? 'utf-8';
  const text = unicode(bytes, encoding, mayBeLatin1).replace(/^\ufeff+/, '');
  const zero = text.indexOf('\0');
  const conflict = text.search(/^<{7} /m);
  if (zero >= 0)
    throw new FileFault('A zero byte shows that the file is binary, or mixes encodings.', lineAt(text, zero));
  if (text.startsWith('{\\rtf')) throw new FileFault('The file is rich text (RTF). Save it as plain text.');
  if (conflict >= 0 && /^>{7} /m.test(text))
    throw new FileFault('An unresolved merge conflict begins here.', lineAt(text, conflict));
  return text;
}
