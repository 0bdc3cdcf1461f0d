/** The names of routes, and their hashes. A `target` is the path of a request with its query. */

const METHODS = new Set(['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']);
const FIRST_SEGMENTS = /^\/([^/?]*)\/?([^/?]*)/;
const WORD = /^[a-z.-]{1,20}$/;
const NAME_BYTES_MAX = 160;
const VARIANT_BYTES_MAX = 64;
const FNV_OFFSET = 0x811c9dc5 | 0;
const FNV_PRIME = 0x01000193;
const QUESTION_MARK = '?'.charCodeAt(0);

export function hasRoutes(method: string): boolean {
  return METHODS.has(method);
}

export function pathOf(target: string): string {
  const end = target.indexOf('?');
  return end < 0 ? target : target.slice(0, end);
}

/** The name of a request in a process without a router. A target such as `*` or a whole URL has none. */
export function nameBySegments(method: string, target: string): string | undefined {
  const match = FIRST_SEGMENTS.exec(target);
  if (!match) return undefined;
  const first = match[1] ?? '';
  const second = match[2];
  if (second) return `${method} /${masked(first)}/${masked(second)}`;
  return `${method} /${first && masked(first)}`;
}

export function routeName(text: string): string {
  return line(text, NAME_BYTES_MAX);
}

export function variantName(text: string): string {
  return line(text, VARIANT_BYTES_MAX);
}

/** The number by which a node asks for a route: FNV-1a of its UTF-8. */
export function numberOf(name: string): number {
  return Buffer.from(name).reduce(mix, FNV_OFFSET) >>> 0;
}

/** A hash of the method and the path. It stays signed, which V8 keeps without an allocation. */
export function pathHashOf(method: string, target: string): number {
  let hash = FNV_OFFSET;
  for (let at = 0; at < method.length; at++) hash = mix(hash, method.charCodeAt(at));
  for (let at = 0; at < target.length; at++) {
    const code = target.charCodeAt(at);
    if (code === QUESTION_MARK) break;
    hash = mix(hash, code);
  }
  return hash;
}

function mix(hash: number, code: number): number {
  return Math.imul(hash ^ code, FNV_PRIME);
}

function masked(segment: string): string {
  return WORD.test(segment) ? segment : '{}';
}

function line(text: string, bytesMax: number): string {
  const bytes = Buffer.allocUnsafe(bytesMax);
  // `write` leaves out a character that does not fit whole.
  return bytes.toString('utf8', 0, bytes.write(text.slice(0, bytesMax).replace(/\p{Cc}/gu, ' ')));
}
