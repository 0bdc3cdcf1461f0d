// Everything about one config that its page and its editor need, with documents as text.
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { unlessMissing, useEnvironmentList } from '../api/queries';
import { CONFIG, request, type ConfigPlace, type Schemas } from '../api/request';
import { send } from '../api/session';
import { hasCode } from '../api/transport';

const KEY_RULE =
  'A key has up to 255 letters, digits and . _ : @ + ~ - /. Each part between slashes starts and ends with a letter or a digit.';

export interface Layer {
  meta: Schemas['Config'];
  text: string;
}

export interface ConfigSource {
  /** The document that the environment gets. */
  effective?: Layer;
  /** The environment's own layer. */
  own?: Layer;
  /** The precondition that the config is still like this. */
  precondition: Record<string, string>;
}

/** The layer that a change starts from. */
export interface WritableLayer {
  text: string;
  mode: 'merge' | 'replace';
  precondition: Record<string, string>;
  /** What a draft needs to outlive a deletion: the schema, and the effective document of a merging layer. */
  schema?: string;
  effective?: string;
}

export function writableLayer({ own, effective, precondition }: ConfigSource): WritableLayer {
  const hasOwn = own && own.meta.mode !== 'hide';
  const merges = hasOwn ? own.meta.mode === 'merge' : effective?.text.startsWith('{');
  const text = hasOwn ? own.text : merges ? '{}' : (effective?.text ?? '{}');
  const schema = effective?.meta.schema?.name;
  return merges
    ? { text, mode: 'merge', precondition, schema, effective: effective?.text }
    : { text, mode: 'replace', precondition, schema };
}

export async function readLayer(
  path: ConfigPlace,
  query: { layer?: string; revision?: number; reveal?: boolean } = {},
): Promise<(Layer & { tag: string }) | undefined> {
  const reply = await send(request('get', CONFIG, { path, query })).catch(unlessMissing);
  return reply && { meta: reply.body, text: reply.raw('content') ?? 'null', tag: reply.tag };
}

/** The document of a config in a base; `null` if there is none, or if the caller may not read it. */
export function readBase(place: ConfigPlace): Promise<string | null> {
  return readLayer(place).then(
    (layer) => layer?.text ?? null,
    (error: unknown) => (hasCode(error, 'forbidden') ? null : Promise.reject(error)),
  );
}

/** Refuses the key of a new config, if it is invalid or in use. */
export async function checkUnused(place: ConfigPlace): Promise<void> {
  const existing = await readLayer(place).catch((error: unknown) => {
    throw hasCode(error, 'invalid_name') ? new Error(KEY_RULE) : error;
  });
  if (existing) throw new Error(`${place.environment} has ${place.key} already. Open it on the page Configs.`);
}

export async function readSource(place: ConfigPlace): Promise<ConfigSource> {
  // In this order, a change between the two reads makes the precondition fail.
  const effective = await readLayer(place);
  const isOwn = effective && !effective.meta.layers;
  const own = isOwn ? effective : effective?.meta.inherited ? undefined : await readLayer(place, { layer: 'own' });
  const tag = (effective ?? own)?.tag;
  return { effective, own, precondition: tag ? { 'If-Match': tag } : { 'If-None-Match': '*' } };
}

export function useSource(place: ConfigPlace): UseQueryResult<ConfigSource> {
  return useQuery({
    queryKey: [request('get', CONFIG, { path: place }).url, 'source'],
    queryFn: () => readSource(place),
  });
}

/**
 * Whether the environment is known to inherit the config once its own layer is gone; nothing while that is checked. The
 * layers of a config do not list a base document that the own layer replaces.
 */
export function useIsOverride(place: ConfigPlace, { effective, own }: ConfigSource): boolean | undefined {
  const environments = useEnvironmentList(place.project);
  const base = environments.data?.find(({ name }) => name === place.environment)?.base;
  const layers = effective?.meta.layers?.length ?? 0;
  const isOpen = !!own && layers === 1;
  const inBase = { ...place, environment: base ?? '' };
  const document = useQuery({
    queryKey: [request('get', CONFIG, { path: inBase }).url, 'base'],
    queryFn: () => readBase(inBase),
    enabled: isOpen && !!base,
  });
  if (!isOpen) return layers > 1;
  return environments.isLoading || document.isLoading ? undefined : !!document.data;
}
