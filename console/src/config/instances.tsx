// Who reads a config, who rejects it, and who is worse since its change.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { POLL_MS, useEnvironmentList } from '../api/queries';
import type { ConfigPlace } from '../api/request';
import { AlertRow, Gaps, RejectionRow } from '../attention/rows';
import { fleetGaps, useAlerts, watched } from '../attention/useTrouble';
import { readersOf } from '../fleet/readers';
import { useFleets, type FleetCounts } from '../fleet/useFleets';
import { chainOf } from '../matrix/cells';
import { fleetHref } from '../shell/links';
import { counted } from '../ui/format';

/** The instances of the config's environment, and of those that inherit from it. */
function useReach({ project, environment }: ConfigPlace): FleetCounts[] {
  const list = useEnvironmentList(project);
  const { rejecting } = useAlerts(project, POLL_MS);
  const all = list.data ?? [];
  const heirs = all.filter(({ name }) => chainOf(name, all).indexOf(environment) > 0);
  const isOnlyBase = list.isPending || all.some(({ name, abstract }) => name === environment && abstract);
  return useFleets(project, [...(isOnlyBase ? [] : [environment]), ...watched(heirs, rejecting)]);
}

export function Rejections({ place }: { place: ConfigPlace }): ReactElement {
  const fleets = useReach(place);
  const rejections = fleets.flatMap((fleet) => fleet.rejections).filter(({ key }) => key === place.key);
  const harms = useAlerts(place.project, POLL_MS).open.filter((alert) =>
    alert.harm?.changes.some(
      ({ key, environment }) => key === place.key && [environment, alert.environment].includes(place.environment),
    ),
  );
  return (
    <>
      {harms.length > 0 && (
        <ul className="panel troubles" aria-label="Harm after a change">
          {harms.map((alert) => (
            <AlertRow key={alert.id} project={place.project} alert={alert} />
          ))}
        </ul>
      )}
      {rejections.length > 0 && (
        <ul className="panel troubles" aria-label="Rejections">
          {rejections.map((rejection) => (
            <RejectionRow key={rejection.environment} project={place.project} rejection={rejection} />
          ))}
        </ul>
      )}
      <Gaps gaps={fleetGaps(fleets)} />
    </>
  );
}

export function Readers({ place }: { place: ConfigPlace }): ReactElement {
  const { project, environment, key } = place;
  const fleets = useReach(place);
  const own = fleets.find((fleet) => fleet.environment === environment);
  const heirs = fleets.flatMap((fleet) => {
    const count = fleet !== own && fleet.counts ? readersOf(fleet.counts, key) : 0;
    return count > 0 ? { env: fleet.environment, count } : [];
  });
  const readers = own?.counts && counted(readersOf(own.counts, key), 'live instance');
  return (
    <>
      {own && (
        <>
          <div aria-busy={own.isLoading}>
            {readers ? `${own.gap ? 'At least ' : ''}${readers}` : own.isLoading ? 'Counting…' : 'Unknown'}
          </div>
          <Link href={fleetHref(project, { env: environment, key })}>Who runs which version</Link>
        </>
      )}
      {heirs.map(({ env, count }) => (
        <div key={env}>
          <Link href={fleetHref(project, { env, key })}>
            {count.toLocaleString('en')} in {env}
          </Link>
        </div>
      ))}
      {!own && heirs.length === 0 && 'Only through the environments that inherit it'}
    </>
  );
}
