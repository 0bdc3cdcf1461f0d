// The requests that change a flag: a write of the environment's own layer, and of the layers that must follow it.
import { pagesOf } from '../api/queries';
import { CONFIG, RawJson, request, type ApiRequest, type ConfigPlace, type Schemas } from '../api/request';
import { send } from '../api/session';
import { hasCode } from '../api/transport';
import { readBase, readSource, type ConfigSource, type Layer } from '../config/source';
import { isFlag } from '../schemas/builtIn';
import { chainOf, consequenceOf, type BaseChange } from './heirs';
import { edited, editedLayer, type Edit } from './layer';

export interface Write {
  environment: string;
  layer: string;
  mode: 'merge' | 'replace';
  precondition: ConfigSource['precondition'];
}

export function flagOf({ key, environment }: ConfigPlace, { effective }: ConfigSource): Layer {
  if (!effective || !isFlag(effective.meta.schema)) throw new Error(`${key} is no longer a flag in ${environment}.`);
  return effective;
}

/** The document that the environment inherits, if there is one and the caller may read it. */
export async function readBelow(place: ConfigPlace): Promise<string | undefined> {
  const { base } = (await send(request('get', '/projects/{project}/environments/{environment}', { path: place }))).body;
  return (base && (await readBase({ ...place, environment: base }))) || undefined;
}

/** Without `below`, the effective document stands in for that of the base. */
export function writeOf(place: ConfigPlace, source: ConfigSource, edits: Edit[], below?: string): Write {
  const { own, precondition } = source;
  const { text } = flagOf(place, source);
  const mode = own && own.meta.mode !== 'merge' ? 'replace' : 'merge';
  const layer = mode === 'merge' ? editedLayer(below ?? text, own?.text ?? '{}', edits) : edited(text, edits);
  return { environment: place.environment, layer, mode, precondition };
}

export function putOf(path: ConfigPlace, { layer, mode, precondition: headers }: Write): ApiRequest {
  return request('put', CONFIG, { path, headers, body: { content: new RawJson(layer), mode } });
}

export function transactionOf({ project, key }: ConfigPlace, writes: Write[]): ApiRequest {
  const operations = writes.map(({ environment, layer, mode, precondition }) => ({
    op: 'put' as const,
    environment,
    key,
    expected_version: 'any' as const,
    expected_etag: precondition['If-Match'],
    content: new RawJson(layer),
    mode,
  }));
  return request('post', '/projects/{project}/transactions', { path: { project }, body: { operations } });
}

/** The writes in the environments above a base, and a sentence for each one that its change does not reach. */
export async function readHeirs(place: ConfigPlace, base: BaseChange): Promise<{ writes: Write[]; misses: string[] }> {
  const all: Schemas['Environment'][] = [];
  const call = request('get', '/projects/{project}/environments', { path: place, query: { page_size: 1000 } });
  for await (const page of pagesOf(call)) all.push(...page.body.items);
  const heirs = all.filter(({ name }) => chainOf(all, name).includes(place.environment, 1));
  const writes: Write[] = [];
  const misses: string[] = [];
  const follow = async (environment: string): Promise<void> => {
    const source = await readSource({ ...place, environment }).catch((error: unknown) =>
      hasCode(error, 'forbidden') ? undefined : Promise.reject(error),
    );
    if (!source) return void misses.push(`You may not read the flag in ${environment}, which may have its own rules.`);
    const { layer, miss } = consequenceOf(base, source);
    if (layer) writes.push({ environment, layer, mode: 'merge', precondition: source.precondition });
    if (miss) misses.push(`${environment} ${miss}.`);
  };
  await Promise.all(heirs.map(({ name }) => follow(name)));
  return { writes, misses: misses.sort() };
}
