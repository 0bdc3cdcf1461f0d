// What a draft and its differences do not show by themselves.
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { POLL_MS, useAll, useEnvironmentList } from '../api/queries';
import { request, type ConfigPlace } from '../api/request';
import { CHANGES, titleOf } from '../changes/change';
import type { ConfigSource } from '../config/source';
import { chainOf } from '../matrix/cells';
import { changeHref, configHref } from '../shell/links';
import { Notice } from '../ui/states';
import type { Draft } from './configDraft';

interface Props {
  place: ConfigPlace;
  source: ConfigSource;
  canReadBase: boolean;
}

/** Above the text of a layer that merges with its base. */
export function OnlyOverrides({ place, source: { effective }, canReadBase }: Props): ReactNode {
  const base = useEnvironmentList(place.project).data?.find(({ name }) => name === place.environment)?.base;
  if (!base || !effective) return null;
  return (
    <Notice>
      <p>
        This text has only what {place.environment} overrides. All other values come from {base}.{' '}
        {canReadBase ? (
          <Link href={configHref({ ...place, environment: base })}>Show the inherited document</Link>
        ) : (
          <Link href={configHref(place)}>Show the whole document</Link>
        )}
      </p>
    </Notice>
  );
}

/** For the review, whose differences do not show a binding. */
export function Unbinding({ place, draft }: { place: ConfigPlace; draft: Draft }): ReactNode {
  if (draft.schema !== null) return null;
  return (
    <Notice tone="warn">
      {place.key} in {place.environment} loses its schema. No schema checks it afterwards.
    </Notice>
  );
}

/** A rollout also locks its keys in the bases below, which it does not reach. */
export function LocksFromAbove({ place: { project, environment, key } }: { place: ConfigPlace }): ReactNode {
  const all = useEnvironmentList(project).data ?? [];
  const call = request('get', CHANGES, { path: { project }, query: { state: 'open' } });
  const open = useAll(all.some(({ base }) => base === environment) ? call : undefined, POLL_MS);
  return open.data?.map((change) => {
    const changed = change.targets.flatMap(
      (one) => (one.kind === 'config' && one.name === key && one.environment) || [],
    );
    const above = changed.filter((name) => chainOf(name, all).includes(environment));
    const isReached = changed.some((name) => chainOf(environment, all).includes(name));
    if (change.state !== 'rolling' || above.length === 0 || isReached) return null;
    return (
      <Notice key={change.id}>
        <p>
          A rollout in {above.join(', ')} comes before a change to this config:{' '}
          <Link href={changeHref(project, change.id)}>
            #{change.id} {titleOf(change)}
          </Link>
        </p>
      </Notice>
    );
  });
}
