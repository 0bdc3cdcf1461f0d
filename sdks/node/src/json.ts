/** JSON in which an integer from 2^53 on is a `bigint`. */

/** TypeScript does not declare the access to the source text of JSON yet. */
const sourceJson = JSON as unknown as {
  parse(text: string, reviver: (name: string, value: unknown, context: { source?: string }) => unknown): unknown;
  rawJSON(text: string): unknown;
};

export function parseJson(text: string): unknown {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  return sourceJson.parse(text, (_, value, { source = '' }) => {
    if (typeof value !== 'number' || Number.isSafeInteger(value)) return value;
    const digits = /^(-?\d+)(?:\.0+)?$/.exec(source)?.[1];
    return digits ? BigInt(digits) : value;
  });
}

/** The inverse of `parseJson`. A large float gets an exponent, so that it stays a float. `convert` sees each value. */
export function stringifyJson(document: unknown, convert = (value: unknown) => value): string {
  return JSON.stringify(document, function (this: Record<string, unknown>, name, value: unknown) {
    // Many applications define `BigInt.prototype.toJSON`, which has already changed `value`.
    const original = this[name];
    if (typeof original === 'bigint') return sourceJson.rawJSON(String(original));
    const isLarge = typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER;
    return isLarge ? sourceJson.rawJSON(value.toExponential().replace('Infinity', '1e999')) : convert(value);
  });
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
