// What a change does to the schemas of configs, and to the way they inherit, in words.
import type { Schemas } from '../api/request';
import { isBindings, named } from './gaps';

interface Form {
  /** `null` for a layer that does not exist yet. */
  mode: string | null;
  schema: string | null;
}
/** By `ENVIRONMENT/KEY`. */
type Forms = Record<string, Form | undefined> | undefined;

const INHERITED = '(inherited)';
/** The server marks no more configs than this as unbound. */
const UNBOUND_MAX = 100;

const MODES: Record<string, string> = {
  merge: 'are merged with what they inherit from now on',
  replace: 'replace what they inherit from now on',
  hide: 'are hidden from now on',
};

const schemaText = (schema: string): string =>
  schema === INHERITED ? 'the schema of their base' : `the schema ${schema}`;

function changesOf(old: Form | undefined, { schema, mode }: Form): string[] {
  const changes = [];
  if (!old) changes.push(`have ${schema ? schemaText(schema) : 'no schema'} afterwards`);
  else if (schema && schema !== old.schema)
    changes.push(`get ${schemaText(schema)}${old.schema ? ` instead of ${schemaText(old.schema)}` : ''}`);
  else if (!schema && old.schema) changes.push(`lose ${schemaText(old.schema)}`);
  if (mode && old?.mode && mode !== old.mode) changes.push(MODES[mode] ?? `get the mode ${mode}`);
  return changes;
}

/** What happens to each config, such as "lose the schema db", by `ENVIRONMENT/KEY`. */
export function bindingChanges(
  effects: Schemas['Effect'][],
  unbound: { environment: string; key: string }[] = [],
): Map<string, string[]> {
  const forms = effects.find(isBindings);
  const written = Object.entries((forms?.after as Forms) ?? {}).map(
    ([place, form]) => [place, form ? changesOf((forms?.before as Forms)?.[place], form) : []] as const,
  );
  const heirs = [
    ...effects.filter((effect) => effect.unbound).map(({ name }) => name.replace(/^[^/]*\//, '')),
    ...unbound.map(({ environment, key }) => `${environment}/${key}`),
  ];
  return new Map([...written, ...heirs.map((place): [string, string[]] => [place, ['lose their inherited schema']])]);
}

/** One sentence for each kind of change. */
export function bindingSentences(changes: Map<string, string[]>): string[] {
  const places = new Map<string, string[]>();
  for (const [place, all] of changes)
    for (const change of all)
      places.set(change, [...(places.get(change) ?? []), place.replace(/(.*?)\/(.*)/, '$2 in $1')]);
  return [...places].map(([change, all]) => {
    const isCut = change === 'lose their inherited schema' && all.length >= UNBOUND_MAX;
    const heirs = change.startsWith('get the schema') ? ' So does any config that inherits its schema from them.' : '';
    return `These configs ${change}: ${named(all, 20)}.${isCut ? ' There may be more.' : heirs}`;
  });
}
