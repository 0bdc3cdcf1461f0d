// `.env` files and Java's properties, by the rules of docs/files.md. Both become one object of strings.
import { EMPTY, FileFault, NO_BREAK, ODD_SPACE, STRAY_SPACE, repeated } from './fault';

interface Entry {
  name: string;
  value: string;
  line: number;
  /** Whether it has a backslash that may not be meant as an escape, as in `C:\new`. */
  isEscaped: boolean;
}

/** What the user has declared to be text. */
export interface Keeps {
  variables?: boolean;
  /** Only in the fields that `escaped` names. */
  backslashes?: boolean;
}

export interface Flat {
  json: string;
  /** The fields in which an escape gives a control character, or a backslash before a letter is dropped. */
  escaped?: string[];
}

/** Only some readers of a `.env` file replace `$NAME`, so the user has to say that it is text. */
export class VariableFault extends FileFault {}

const ESCAPES: Record<string, string> = { n: '\n', r: '\r', t: '\t' };
const VARIABLE = /\$[A-Za-z_{(]/;

function distinct(entries: Entry[]): Entry[] {
  if (entries.length === 0) throw new FileFault(EMPTY);
  const lines = new Map<string, number>();
  for (const { name, line } of entries) {
    const first = lines.get(name);
    if (first) throw repeated(name, first, line);
    lines.set(name, line);
  }
  return entries;
}

function objectOf(entries: Entry[]): Flat {
  const json = `{${entries.map(({ name, value }) => `${JSON.stringify(name)}:${JSON.stringify(value)}`).join(',')}}`;
  const escaped = entries.filter(({ isEscaped }) => isEscaped).map(({ name }) => name);
  return { json, escaped: escaped.length > 0 ? escaped : undefined };
}

/** Whether a text has one of these escapes. A doubled backslash starts none. */
const hasEscape = (text: string, escapes: RegExp): boolean => escapes.test(text.replaceAll('\\\\', ''));

/** The value at the start of `text`, and how many characters it takes up to the end of its last line. */
function envValue(
  text: string,
  line: number,
  keeps: Keeps,
): { value: string; length: number; hasVariable: boolean; isEscaped?: boolean } {
  const quote = /^[ \t]*(['"`“„‘])/.exec(text)?.[1];
  if (!quote) {
    const [whole = ''] = text.split('\n', 1);
    const value = whole.replace(/[ \t]#.*/s, '').replace(/^[ \t]+|[ \t]+$/g, '');
    if (STRAY_SPACE.test(value)) throw new FileFault(NO_BREAK, line);
    return { value, length: whole.length, hasVariable: VARIABLE.test(value) };
  }
  if (quote === '`') throw new FileFault('A shell would run this value. Put single quotes around it.', line);
  if (!`'"`.includes(quote)) throw new FileFault(`The value begins with a typographic quote. Use " or '.`, line);
  const pattern = quote === '"' ? /^[ \t]*"([^"\\]*(?:\\.[^"\\]*)*)"([^\n]*)/s : /^[ \t]*'([^']*)'([^\n]*)/;
  const [whole, inner = '', after = ''] = pattern.exec(text) ?? [];
  if (!whole) throw new FileFault('The quote is not closed.', line);
  if (!/^[ \t]*(#|$)/.test(after))
    throw new FileFault('Text follows the closing quote. Put the whole value in one pair of quotes.', line);
  if (quote === "'") return { value: inner, length: whole.length, hasVariable: false };
  const value = inner.replace(/\\([nrt\\"$`])/g, (_, letter: string) => ESCAPES[letter] ?? letter);
  const hasVariable = VARIABLE.test(inner.replace(/\\./gs, ' '));
  const isEscaped = hasEscape(inner, /\\[nrt]/);
  return { value: isEscaped && keeps.backslashes ? inner : value, length: whole.length, hasVariable, isEscaped };
}

export function readEnv(source: string, keeps: Keeps): Flat {
  const entries: Entry[] = [];
  let rest = source.replace(/\r\n?/g, '\n');
  let line = 1;
  while (rest) {
    const [first = ''] = rest.split('\n', 1);
    let end = first.length;
    if (!/^[ \t]*(#|$)/.test(first)) {
      const [left, name = ''] = /^[ \t]*(?:export[ \t]+)?([\p{Alphabetic}\p{N}_.-]+)[ \t]*=/u.exec(first) ?? [];
      if (!left) throw new FileFault('A line must be NAME=VALUE. A name has only letters, digits and _ . -', line);
      const { value, length, hasVariable, isEscaped = false } = envValue(rest.slice(left.length), line, keeps);
      if (hasVariable && !keeps.variables)
        throw new VariableFault(
          `The value of ${name} has a variable such as $NAME. Write its value, or keep it as text.`,
          line,
        );
      entries.push({ name, value, line, isEscaped });
      end = left.length + length;
    }
    line += rest.slice(0, end).split('\n').length;
    rest = rest.slice(end + 1);
  }
  return objectOf(distinct(entries));
}

function unescaped(text: string, line: number): string {
  const plain = text.replace(/\\(u[0-9a-fA-F]{4}|.)/gs, (_, escape: string) => {
    if (escape === 'u') throw new FileFault('\\u needs four hexadecimal digits. Write a backslash as \\\\.', line);
    return escape.length > 1
      ? String.fromCharCode(parseInt(escape.slice(1), 16))
      : ({ ...ESCAPES, f: '\f' }[escape] ?? escape);
  });
  if (/\p{Surrogate}/u.test(plain)) throw new FileFault('An escape \\u is only half of a character.', line);
  return plain;
}

/** As `java.util.Properties` reads them. Sorted, as by `guardian import`, so that another order changes no config. */
export function readProperties(source: string, keeps: Keeps): Flat {
  const lines = source.split(/\r\n?|\n/).map((line) => line.replace(/^[ \t\f]+/, ''));
  const entries: Entry[] = [];
  let hasSections = false;
  for (let at = 0; at < lines.length; at += 1) {
    const line = at + 1;
    let text = lines[at] ?? '';
    hasSections ||= entries.length > 0 && /^[#!]---\s*$/.test(text);
    if (/^[#!]/.test(text)) continue;
    while (/(?<!\\)(\\\\)*\\$/.test(text)) text = text.slice(0, -1) + (lines[(at += 1)] ?? '');
    if (!text) continue;
    if (['\ufeff', '\x1a'].includes(text.charAt(0)))
      throw new FileFault('The line begins with an invisible mark. Remove it.', line);
    const [, name = '', value = ''] = /^((?:\\.|[^\\=: \t\f])*)[ \t\f]*[=:]?[ \t\f]*(.*)/s.exec(text) ?? [];
    if (hasSections && /^spring\.(config\.activate\.|profiles)/.test(name))
      throw new FileFault('The file has sections for profiles of Spring. Use guardian import --from spring.', line);
    if (new RegExp(ODD_SPACE).test(name + value.charAt(0)))
      throw new FileFault('The line has a no-break space. Replace it with an ordinary space, or write \\u00a0.', line);
    const isDoubtful = (part: string): boolean => hasEscape(part, /\\(?!u)[\p{L}\p{N}]|\\u00[01]/u);
    const read = (part: string): string => (keeps.backslashes && isDoubtful(part) ? part : unescaped(part, line));
    entries.push({ name: read(name), value: read(value), line, isEscaped: [name, value].some(isDoubtful) });
  }
  return objectOf(distinct(entries).sort((a, b) => (a.name < b.name ? -1 : 1)));
}
