// The changes to the effective document of a config, with their differences, and the way back to a version.
import type { ReactNode } from 'react';
import { ChangeEntry } from '../activity/ChangeEntry';
import { undo } from '../activity/undo';
import { usePaged, useReviewRefusals } from '../api/queries';
import { CONFIG, request, type ConfigPlace, type Schemas } from '../api/request';
import { hasCode } from '../api/transport';
import { review } from '../review/Review';
import { Button } from '../ui/controls';
import { PagedList } from '../ui/layout';
import { Empty } from '../ui/states';
import type { ConfigSource } from './source';

export function History({ place, source }: { place: ConfigPlace; source: ConfigSource }): ReactNode {
  const list = usePaged(request('get', `${CONFIG}/history`, { path: place, query: { layer: 'effective' } }));
  const refusal = useReviewRefusals(place)('config:document:write');
  if (hasCode(list.query.error, 'config_not_found')) return null;
  const rollBack = (version: number): void =>
    review({
      title: `Roll back ${place.key} in ${place.environment}`,
      submit: 'Roll back',
      done: `${place.key} is rolled back to version ${version}.`,
      message: `Roll back to version ${version}`,
      call: () =>
        request('post', `${CONFIG}/rollback`, {
          path: place,
          headers: source.precondition,
          body: { to_version: version },
        }),
    });
  const action = (change: Schemas['HistoryItem']): ReactNode => {
    if (change.kind === 'base') return null;
    const isEarlier =
      change.environment === place.environment &&
      change.kind !== 'delete' &&
      change.version !== source.own?.meta.version;
    if (isEarlier)
      return (
        <Button refusal={refusal} onClick={() => rollBack(change.version)}>
          Roll back to this
        </Button>
      );
    const own = change.environment === place.environment;
    return (
      <Button
        refusal={own && refusal}
        onClick={() => undo({ ...place, environment: change.environment ?? '' }, change)}
      >
        Undo
      </Button>
    );
  };
  return (
    <PagedList list={list} empty={<Empty title="No change is retained" />}>
      {(changes) => (
        <ol className="panel" aria-label="History">
          {changes.map((change) => (
            <ChangeEntry key={change.revision} project={place.project} change={change} seenFrom={place}>
              {action(change)}
            </ChangeEntry>
          ))}
        </ol>
      )}
    </PagedList>
  );
}
