// What a draft has besides its document: how its layer combines with the base, and the schema to bind.
import type { ReactElement } from 'react';
import type { Schemas } from '../api/request';
import type { ConfigSource } from '../config/source';
import { pretty } from '../json/text';
import { schemaLabel } from '../schemas/builtIn';
import { Select } from '../ui/controls';
import type { ConfigDraft, Draft } from './configDraft';
import { unfinished } from './fields';

interface Props extends Pick<ConfigDraft, 'draft' | 'fresh' | 'setDraft'> {
  source: ConfigSource;
  hasBase: boolean;
  schemas: Schemas['SchemaRef'][];
}

/** The choice that unbinds a schema. No schema has this name. */
const UNBIND = '-';

export function LayerChoices({ draft, fresh, setDraft, source, hasBase, schemas }: Props): ReactElement {
  const bound = source.effective?.meta.schema ?? undefined;
  const flaw = unfinished(draft.entries);
  const startOf = (mode: Draft['mode']): string =>
    mode === draft.origin.mode
      ? pretty(draft.origin.text)
      : pretty(mode === 'merge' ? '{}' : (source.effective?.text ?? '{}'));
  // Another mode starts with another document.
  const hasEdits = draft !== fresh && (draft.text !== startOf(draft.mode) || !!flaw || !!draft.yaml?.fault);
  const setMode = (mode: Draft['mode']): void =>
    setDraft({ ...draft, mode, text: startOf(mode), yaml: undefined, entries: undefined });
  return (
    <>
      {(hasBase || draft.origin.mode === 'merge') && (
        <Select
          label="This layer"
          value={draft.mode}
          disabled={hasEdits}
          title={hasEdits ? 'Discard the draft to change this.' : undefined}
          onChange={(event) => setMode(event.target.value as Draft['mode'])}
          options={[
            ['merge', 'Overrides some values'],
            ['replace', 'Replaces the document'],
          ]}
        />
      )}
      {schemas.length > 0 && (
        <Select
          label="Schema"
          value={draft.schema === null ? UNBIND : (draft.schema ?? '')}
          disabled={!!flaw}
          title={flaw}
          onChange={({ target: { value } }) =>
            setDraft({ ...draft, schema: value === UNBIND ? null : value || undefined, entries: undefined })
          }
          options={[
            ['', bound ? schemaLabel(bound) : 'None'],
            ...(bound ? [[UNBIND, 'None'] satisfies [string, string]] : []),
            ...schemas.map(({ name }) => name).filter((name) => name !== bound?.name),
          ]}
        />
      )}
    </>
  );
}
