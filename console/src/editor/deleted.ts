// The draft of a config that somebody has deleted during the edit.
import type { WritableLayer } from '../config/source';
import { overlay } from '../json/merge';
import { sealedValues } from '../json/secret';
import { pretty } from '../json/text';
import type { Draft } from './configDraft';

/** The draft as a new config, with the values that it inherited, its schema and its secret places. */
export function recreated(draft: Draft, latest: WritableLayer): Draft {
  const { origin, text, mode, schema = origin.schema, seal = [] } = draft;
  const sealed = sealedValues(origin.effective ?? origin.text).keys();
  return {
    ...draft,
    origin: latest,
    text: pretty(mode === 'merge' ? overlay(origin.effective, text) : text),
    mode: 'replace',
    schema: schema ?? undefined,
    seal: [...new Set([...seal, ...sealed])],
    yaml: undefined,
    entries: undefined,
  };
}
