// Several drafts as one transaction, and what keeps a draft out of it.
import { request, type ApiRequest, type ConfigPlace, type Schemas } from '../api/request';
import { writeOf, type Draft } from '../editor/configDraft';
import { unfinished } from '../editor/fields';
import { compact, parse, rangeFault } from '../json/text';

export interface Part {
  place: ConfigPlace;
  draft: Draft;
  /** The pointers of its secrets. */
  named: string[];
}

/** Whether saving the draft would do anything. */
export function isChanged({ text, yaml, entries, mode, schema, seal, origin }: Draft): boolean {
  const isNew = !origin.precondition['If-Match'];
  const hasMore = schema !== undefined || !!seal?.length || !!(yaml?.fault ?? unfinished(entries));
  return isNew || hasMore || mode !== origin.mode || compact(text) !== compact(origin.text);
}

/** Why a draft is not what its editor shows. */
export function faultOf({ text, yaml, entries }: Draft): string | undefined {
  return (yaml?.fault ?? parse(text).fault ?? rangeFault(text))
    ? 'It has a syntax error. Edit it to correct that.'
    : unfinished(entries);
}

export function transaction(project: string, parts: Part[]): ApiRequest {
  const operations = parts.map(({ place: { environment, key }, draft, named }): Schemas['TransactionOperation'] => {
    const tag = draft.origin.precondition['If-Match'];
    const expected = tag ? ({ expected_version: 'any', expected_etag: tag } as const) : { expected_version: 0 };
    return { op: 'put', environment, key, ...expected, ...writeOf(draft, named) };
  });
  return request('post', '/projects/{project}/transactions', { path: { project }, body: { operations } });
}
