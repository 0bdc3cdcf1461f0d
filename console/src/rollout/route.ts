// Finds a route in a sentence of the server. Its name is an application's own text, in which nothing may be rewritten.

/** It follows every clause that names a route. */
export const ROUTE_MARK = '. That was in group ';

/** The name is quoted as for a shell. */
const OPTION = /--ignore-route '((?:[^']|'\\'')*)'/;

/** The parts of a sentence. Those at odd places are the name of its route, and the option that ignores it. */
export function splitAtRoute(text: string): string[] {
  const found = OPTION.exec(text);
  if (!found) return [text];

  const [option, quoted = ''] = found;
  const name = quoted.replaceAll(String.raw`'\''`, "'");
  const before = text.slice(0, found.index);
  // The sentence calls the route `*` "the service".
  const at = before.indexOf(`${name} `);
  const start = at < 0 ? [before] : [before.slice(0, at), name, before.slice(at + name.length)];
  return [...start, option, text.slice(found.index + option.length)];
}
