// The change requests of a project.
import type { ReactElement } from 'react';
import { POLL_MS, useEnvironments, usePaged } from '../api/queries';
import { request, withQuery } from '../api/request';
import { useQueryString } from '../shell/links';
import { Select } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { FilterField, useFilterText } from '../ui/FilterField';
import { PageHead, PagedList } from '../ui/layout';
import { Empty } from '../ui/states';
import { CHANGES } from './change';
import { ChangeList } from './ChangeList';
import { MatchingChanges } from './MatchingChanges';

const STATES: [string, string][] = [
  ['open', 'Open or rolling out'],
  ['rolling', 'Rolling out'],
  ['awaiting_restart', 'Waiting for a restart'],
  ['closed', 'Ended in any way'],
  ['applied', 'Applied or undone'],
  ['aborted', 'Aborted'],
  ['rejected', 'Rejected'],
  ['withdrawn', 'Withdrawn'],
  ['expired', 'Expired'],
  ['all', 'All'],
];
const UNFINISHED = ['open', 'rolling', 'awaiting_restart'];

export default function ChangesPage({ project }: { project: string }): ReactElement {
  const { get, set } = useQueryString();
  const text = useFilterText();
  // Whoever looks for a request rarely knows its state.
  const state = get('state') || (text ? 'all' : 'open');
  const environment = get('env');
  const environments = useEnvironments(project);
  const call = withQuery(request('get', CHANGES, { path: { project } }), {
    state: state === 'all' ? '' : state,
    environment,
  });
  const list = usePaged(text ? undefined : call, { pollMs: POLL_MS });
  return (
    <>
      <PageHead
        title="Change requests"
        summary="Changes that wait for approvals or for their time, and rollouts, the newest first."
      >
        <CopyAs call={call} />
      </PageHead>
      <div className="filters">
        <FilterField searched="Message, key, author or #number" />
        <Select label="State" value={state} options={STATES} onChange={(event) => set({ state: event.target.value })} />
        <Select
          label="Environment"
          value={environment}
          options={[['', 'All'], ...environments.map(({ name }) => name)]}
          onChange={(event) => set({ env: event.target.value })}
        />
      </div>
      <div className="stack dense-requests">
        {text ? (
          // Reading every ended request is too much work for a poll.
          <MatchingChanges call={call} text={text} pollMs={UNFINISHED.includes(state) ? POLL_MS : undefined} />
        ) : (
          <PagedList
            list={list}
            empty={
              <Empty
                title={state === 'open' && !environment ? 'No change request is open' : 'No change request matches'}
              >
                Edit a config, and propose the change in its review. On the page Policies, make that the rule for an
                environment.
              </Empty>
            }
          >
            {(changes) => <ChangeList changes={changes} />}
          </PagedList>
        )}
      </div>
    </>
  );
}
