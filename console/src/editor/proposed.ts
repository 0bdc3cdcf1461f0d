// A draft from the document that a change request proposed for a config.
import type { ConfigPlace, Schemas } from '../api/request';
import type { Reply } from '../api/transport';
import type { ConfigSource, WritableLayer } from '../config/source';
import { sealedValues } from '../json/secret';
import { compact, pretty, type Path } from '../json/text';
import { givenPlan } from '../rollout/order';
import type { Draft } from './configDraft';
import { editMerged, fieldsOf, setMerged } from './layer';

/** What a request shows in place of a value that it makes plain. */
const UNSEALED = /"\((?:replaced and )?unsealed\)"/;
/** A precondition that no config meets, so that the editor offers a merge. */
const OUTDATED = { 'If-Match': '"outdated"' };

/** The draft, or else why there is none. */
export type Proposed =
  | { draft: Draft; isCompared: boolean; refusal?: undefined }
  | { draft?: undefined; refusal: string };

/** A merging layer with the differences between two effective documents. */
function repeated(
  base: string | undefined,
  layer: string,
  [before, after]: (string | undefined)[],
  path: Path,
): string {
  if (before === after) return layer;
  if (after === undefined) return editMerged(base, layer, path, undefined);
  // The null of an effective document is that of the base, so the layer does not need it.
  if (!before?.startsWith('{') || !after.startsWith('{'))
    return setMerged(base, layer, path, after) ?? editMerged(base, layer, path, after);
  const old = fieldsOf(before);
  const next = fieldsOf(after);
  return [...new Set([...old.keys(), ...next.keys()])].reduce(
    (text, name) => repeated(base, text, [old.get(name), next.get(name)], [...path, name]),
    layer,
  );
}

export function proposedDraft(
  reply: Pick<Reply<Schemas['ChangeRequest']>, 'body' | 'raw'>,
  { project, environment, key }: ConfigPlace,
  { source, latest, base }: { source: ConfigSource; latest: WritableLayer; base?: string },
): Proposed {
  const { id, state, stale, targets, target_count, effects = [] } = reply.body;
  const isTarget = targets.some((one) => one.kind === 'config' && one.name === key && one.environment === environment);
  const at = effects.findIndex(({ kind, name }) => kind === 'config' && name === `${project}/${environment}/${key}`);
  const action = effects[at]?.action;
  const [before, after] = ['before', 'after'].map((side) => compact(reply.raw('effects', at, side) ?? '') || undefined);
  if (!isTarget && (targets.length === target_count || !action))
    return { refusal: `It does not change ${key} in ${environment}.` };
  if (action === 'delete') return { refusal: 'It deletes this config, so it has no document.' };
  if (after === undefined) return { refusal: 'It has no document for this config that you may read.' };
  if (UNSEALED.test(after)) return { refusal: 'It makes a secret plain, and does not show that value.' };

  const isLive = (state === 'open' || state === 'rolling') && !stale;
  // A request that can be applied shows effective documents. Any other shows layers.
  const isEffective = isLive && latest.mode === 'merge' && before === compact(source.effective?.text ?? '');
  const text = pretty(isEffective ? repeated(base, latest.text, [before, after], []) : after);
  const old = before ?? (action === 'create' && source.own ? '{}' : undefined);
  const isOutdated = !isLive && old !== undefined && old !== compact(latest.text) && after !== compact(latest.text);
  const origin = isOutdated ? { ...latest, text: old, precondition: OUTDATED } : latest;
  const draft = {
    origin,
    text,
    mode: latest.mode,
    seal: [...sealedValues(text).keys()],
    from: { id, plan: givenPlan(reply.body) },
  };
  return { draft, isCompared: isLive || before !== undefined || action === 'create' };
}
