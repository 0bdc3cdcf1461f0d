// The draft of a config, whose secrets stay out of the storage. Only the server knows for sure which values are
// secret, so a draft that may have some is stored only after its dry run, and without them.
import { useMemo } from 'react';
import type { ConfigPlace, Schemas } from '../api/request';
import { writableLayer, type ConfigSource, type WritableLayer } from '../config/source';
import { plainSecrets, sealedValues } from '../json/secret';
import { ANY } from '../json/shape';
import { compact, pretty, stepsOf, textAt, type TextFault } from '../json/text';
import { reverted, type Secrecy } from '../secrets/secrecy';
import { useDraft } from './draft';
import { useShape } from './useShape';

export interface Draft {
  /** What the edit began with. */
  origin: WritableLayer;
  /** JSON, which may have a syntax error. With `yaml`, the last JSON that it gave. */
  text: string;
  yaml?: { text: string; fault?: TextFault };
  mode: WritableLayer['mode'];
  /** The schema to bind, if the user chose one. */
  schema?: string;
  /** The pointers that the user made secret. */
  seal?: string[];
  /** The pointers that dry runs have sealed. */
  found?: string[];
  /** The pointers whose typed secrets a reload has lost. */
  lost?: string[];
}

/** Whether the draft has changed the value at a pointer. */
export function isEdited({ text, origin }: Draft, pointer: string): boolean {
  const [mine, old] = [text, origin.text].map((layer) => compact(textAt(layer, stepsOf(pointer)) ?? ''));
  return mine !== old;
}

interface ConfigDraft {
  /** The draft; `fresh` if nothing is edited. */
  draft: Draft;
  fresh: Draft;
  isKept: boolean;
  /** The schema that the user chose. */
  chosen?: Schemas['SchemaRef'];
  shape: ReturnType<typeof useShape>;
  /** The pointers that are sealed here or in the base, and those that the user made secret. */
  named: string[];
  secrecy: Secrecy;
  setDraft: (next?: Draft) => void;
  /** Sets a draft with valid syntax whose secrets are known, and stores the rest of it. */
  setChecked: (next: Draft) => void;
}

export function useConfigDraft(
  { project, environment, key }: ConfigPlace,
  { source, base, schemas }: { source: ConfigSource; base?: string; schemas: Schemas['SchemaRef'][] },
): ConfigDraft {
  const state = useDraft<Draft>(`${project}/${environment}/${key}`);
  const fresh = useMemo((): Draft => {
    const origin = writableLayer(source);
    return { origin, text: pretty(origin.text), mode: origin.mode };
  }, [source]);
  const draft = state.draft ?? fresh;
  const chosen = schemas.find(({ name }) => name === draft.schema);
  const schema = chosen ? { name: chosen.name, version: chosen.version } : (source.effective?.meta.schema ?? undefined);
  const shape = useShape(project, schema);
  const sealed = useMemo(() => {
    // An own value that was unsealed stays plain, although it overrides a secret.
    const isAbsent = (pointer: string): boolean => !textAt(source.effective?.text ?? '', stepsOf(pointer));
    return [...(source.effective?.meta.secrets ?? []), ...[...sealedValues(base ?? '').keys()].filter(isAbsent)];
  }, [source, base]);
  const secrecyOf = ({ seal = [], found = [] }: Draft): Secrecy => {
    const pointers = [...sealed, ...seal, ...found];
    const hasSecrets = pointers.length > 0 || (schema !== undefined && (shape.data?.hasSecrets ?? true));
    return { pointers, shape: shape.data ?? ANY, hasSecrets };
  };
  const setDraft = (next?: Draft): void => (next && secrecyOf(next).hasSecrets ? state.hold : state.setDraft)(next);
  const setChecked = (next: Draft): void => {
    const secrecy = secrecyOf(next);
    if (!secrecy.hasSecrets) return state.setDraft(next);
    const typed = plainSecrets(next.text, secrecy.pointers, secrecy.shape).filter((one) => isEdited(next, one));
    const lost = [...new Set([...(next.lost ?? []), ...typed])];
    state.hold(next);
    state.store({ ...next, text: reverted(next.text, next.origin.text, typed), yaml: undefined, lost });
  };
  const named = [...sealed, ...(draft.seal ?? [])];
  return { draft, fresh, isKept: state.isKept, chosen, shape, named, secrecy: secrecyOf(draft), setDraft, setChecked };
}
