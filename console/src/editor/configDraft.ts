// The draft of a config, whose secrets stay out of the storage. Only the server knows for sure which values are
// secret, so a draft that may have some is stored only after its dry run, and without them.
import { useMemo } from 'react';
import { RawJson, type ConfigPlace, type Schemas } from '../api/request';
import { writableLayer, type ConfigSource, type WritableLayer } from '../config/source';
import { plainSecrets, sealedValues } from '../json/secret';
import { ANY } from '../json/shape';
import { compact, pretty, stepsOf, textAt, type TextFault } from '../json/text';
import type { Plan } from '../rollout/plan';
import { reverted, type Secrecy } from '../secrets/secrecy';
import { href } from '../shell/links';
import { removeDraft, useDraft } from './draft';
import type { Entries } from './fields';
import { useShape } from './useShape';

export interface Draft {
  /** What the edit began with. */
  origin: WritableLayer;
  /** JSON, which may have a syntax error. With `yaml`, the last JSON that it gave. */
  text: string;
  yaml?: { text: string; fault?: TextFault };
  /** What is typed into the form. The text lacks each entry that has a fault. */
  entries?: Entries;
  mode: WritableLayer['mode'];
  /** The schema to bind, if the user chose one. With `null`, the config loses its schema. */
  schema?: string | null;
  /** The pointers that the user made secret. */
  seal?: string[];
  /** The pointers that dry runs have sealed. */
  found?: string[];
  /** The pointers whose typed secrets a reload has lost. */
  lost?: string[];
  /** The change request that the draft started from. */
  from?: { id: number; plan?: Plan };
}

export const draftId = ({ project, environment, key }: ConfigPlace): string => `${project}/${environment}/${key}`;

/** A message has no secrets, so it is stored apart from its draft, and at once. */
export const messageId = (place: ConfigPlace): string => `message ${draftId(place)}`;

export const LOST = 'The last edits of this draft were not stored, and a reload has lost them. Make them again.';

export function draftsHref({ project, environment }: ConfigPlace): string {
  return href(`/projects/${project}/drafts`, { env: environment });
}

export function discard(place: ConfigPlace): void {
  for (const id of [draftId(place), messageId(place)]) removeDraft(id);
}

/** The pointers that are sealed in a config or in its base. */
export function sealedIn(source: ConfigSource, base = ''): string[] {
  // An own value that was unsealed stays plain, although it overrides a secret.
  const isAbsent = (pointer: string): boolean => !textAt(source.effective?.text ?? '', stepsOf(pointer));
  return [...(source.effective?.meta.secrets ?? []), ...[...sealedValues(base).keys()].filter(isAbsent)];
}

type Write = Pick<Schemas['TransactionOperation'], 'mode' | 'schema' | 'secrets'> & { content: RawJson };

/** What a request says to save a draft. `named` are the pointers of its secrets. */
export function writeOf({ text, mode, schema }: Draft, named: string[]): Write {
  const secrets = plainSecrets(text, named, ANY);
  return {
    content: new RawJson(compact(text)),
    mode,
    schema: typeof schema === 'string' ? { name: schema } : schema,
    secrets: secrets.length > 0 ? secrets : undefined,
  };
}

/** Whether the config has changed since the edit began. */
export function isStale({ origin }: Draft, source: ConfigSource): boolean {
  return JSON.stringify(origin.precondition) !== JSON.stringify(source.precondition);
}

/** Whether the config that the edit began with is gone. */
export const isDeleted = (draft: Draft, source: ConfigSource): boolean =>
  !source.effective && !!draft.origin.precondition['If-Match'] && isStale(draft, source);

/** The pointers of the secrets that a reload has lost, and that the user has not typed again. */
export function lostSecrets(draft: Draft): string[] {
  return draft.lost?.filter((pointer) => !isEdited(draft, pointer)) ?? [];
}

/** Whether the draft has changed the value at a pointer. */
export function isEdited({ text, origin }: Draft, pointer: string): boolean {
  const [mine, old] = [text, origin.text].map((layer) => compact(textAt(layer, stepsOf(pointer)) ?? ''));
  return mine !== old;
}

export interface ConfigDraft {
  /** The draft; `fresh` if nothing is edited. */
  draft: Draft;
  fresh: Draft;
  isKept: boolean;
  /** Whether the draft has edits that wait for their dry run, or for room. */
  isUnstored: boolean;
  /** Whether a reload has lost edits that were not stored. */
  isLost: boolean;
  shape: ReturnType<typeof useShape>;
  /** The pointers that are sealed here or in the base, and those that the user made secret. */
  named: string[];
  secrecy: Secrecy;
  setDraft: (next?: Draft) => void;
  /** Sets a draft with valid syntax whose secrets are known, and stores the rest of it. */
  setChecked: (next: Draft) => void;
}

export function useConfigDraft(
  place: ConfigPlace,
  { source, base, schemas }: { source: ConfigSource; base?: string; schemas: Schemas['SchemaRef'][] },
): ConfigDraft {
  const state = useDraft<Draft>(draftId(place));
  const fresh = useMemo((): Draft => {
    const origin = writableLayer(source);
    return { origin, text: pretty(origin.text), mode: origin.mode };
  }, [source]);
  const draft = state.draft ?? fresh;
  const chosen = schemas.find(({ name }) => name === draft.schema);
  const bound = draft.schema === null ? undefined : (source.effective?.meta.schema ?? undefined);
  const schema = chosen ? { name: chosen.name, version: chosen.version } : bound;
  const shape = useShape(place.project, schema);
  const { origin } = draft;
  // A deleted config no longer says which values of its draft are secret.
  const sealed = useMemo(
    () =>
      source.effective
        ? sealedIn(source, base)
        : [...sealedIn(source, base), ...sealedValues(origin.effective ?? origin.text).keys()],
    [source, base, origin],
  );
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
    const text = reverted(next.text, next.origin.text, typed);
    state.store({ ...next, text, yaml: undefined, entries: undefined, lost });
  };
  const named = [...sealed, ...(draft.seal ?? [])];
  const { isKept, isUnstored, isLost } = state;
  return { draft, fresh, isKept, isUnstored, isLost, shape, named, secrecy: secrecyOf(draft), setDraft, setChecked };
}
