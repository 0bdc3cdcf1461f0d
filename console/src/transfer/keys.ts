// The keys of configs: their rule in words, and the key that a file gets.

const PART = '[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?';
const KEY = new RegExp(`^${PART}(/${PART})*$`);
const CHARACTERS = 'A key has up to 255 letters from A to Z, digits and . _ : @ + ~ - /';

export function keyFault(key: string): string | undefined {
  if (key.length <= 255 && KEY.test(key)) return undefined;
  return `${CHARACTERS}. Each part between slashes starts and ends with a letter or a digit.`;
}

export function prefixFault(prefix: string): string | undefined {
  return /^[\w.:@+~/-]{0,255}$/.test(prefix) ? undefined : `No key can start with this prefix. ${CHARACTERS}.`;
}

/** The prefix from a form. Throws if no key can start with it. */
export function checkedPrefix(prefix: string): string {
  const fault = prefixFault(prefix);
  if (fault) throw new Error(fault);
  return prefix;
}

/** The key that `guardian import --from dir` gives a file. */
export function keyOf(fileName: string): string {
  const stem = fileName.startsWith('.') ? fileName : fileName.replace(/\.[^.]*$/, '');
  return stem.replace(/[^\w.:@+~-]/gu, '-').replace(/^[^a-z0-9]+|[^a-z0-9]+$/gi, '');
}
