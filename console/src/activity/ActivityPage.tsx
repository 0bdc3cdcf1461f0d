// What changed in a project or an environment, with the ways back.
import { useState, type ReactElement } from 'react';
import { pagesOf, useEnvironments, usePaged, useWriteRefusal } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { review } from '../review/Review';
import { useQueryString } from '../shell/links';
import { checkedPrefix, prefixFault } from '../transfer/keys';
import { Button, Field, Select } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { ask } from '../ui/dialogs';
import { PageHead, PagedList } from '../ui/layout';
import { Empty, Notice } from '../ui/states';
import { useDebounced } from '../ui/useDebounced';
import { useAuthors } from './authors';
import { Changes } from './Changes';
import { period } from './period';

const ACTIVITY = '/projects/{project}/activity';

/** The revision of the last change at or before a time. */
async function revisionAt(project: string, environment: string, time: Date): Promise<number> {
  let oldest: Schemas['ActivityItem'] | undefined;
  for await (const page of pagesOf(
    request('get', ACTIVITY, { path: { project }, query: { environment, page_size: 1000 } }),
  )) {
    const found = page.body.items.find((change) => new Date(change.created_at) <= time);
    if (found) return found.revision;
    oldest = page.body.items.at(-1) ?? oldest;
  }
  const first = oldest ? ` The first one is of ${new Date(oldest.created_at).toLocaleString()}.` : '';
  throw new Error(`${environment} has no change that is so old.${first}`);
}

function returnToTime(project: string, environments: Schemas['Environment'][], chosen: string, prefix: string): void {
  ask({
    title: 'Return to a time',
    submit: 'Review',
    content: (
      <>
        <Select
          label="Environment"
          name="environment"
          defaultValue={chosen || undefined}
          options={environments.map(({ name }) => name)}
        />
        <Field
          label="Time"
          name="time"
          type="datetime-local"
          step={1}
          required
          hint="In the time zone of this browser."
        />
        <Field label="Only keys with the prefix" name="prefix" defaultValue={prefix} />
      </>
    ),
    action: async ({ text }) => {
      const environment = text('environment');
      const time = new Date(text('time'));
      const body = {
        to_revision: await revisionAt(project, environment, time),
        prefix: checkedPrefix(text('prefix')) || undefined,
      };
      const base = environments.find(({ name }) => name === environment)?.base;
      review({
        title: `Return ${environment} to ${time.toLocaleString()}`,
        submit: 'Roll back',
        done: `${environment} is rolled back.`,
        message: `Return to ${time.toISOString()}`,
        note: base && (
          <Notice>
            This rolls back the layers of {environment}. Changes in {base} stay: undo them there.
          </Notice>
        ),
        call: (expected_revision) =>
          request('post', '/projects/{project}/environments/{environment}/rollback', {
            path: { project, environment },
            body: { ...body, expected_revision },
          }),
      });
    },
  });
}

export default function ActivityPage({ project }: { project: string }): ReactElement {
  const { get, set } = useQueryString();
  const [typed, setTyped] = useState(get('prefix'));
  const environment = get('env');
  const prefix = useDebounced(get('prefix'), 150);
  const actor = get('actor');
  const { fault: dateFault, ...times } = period(get('from'), get('to'));
  const call = request('get', ACTIVITY, {
    path: { project },
    query: { environment, prefix, actor, ...times, include: 'values' },
  });
  const fault = dateFault ?? prefixFault(prefix);
  const list = usePaged(fault ? undefined : call);
  const environments = useEnvironments(project);
  const authors = useAuthors(project, list.items, actor);
  // The command `log` has no such filters.
  const isNarrowed = !!(actor || get('from') || get('to'));
  const refusal = useWriteRefusal(project, environment);
  const command = [
    'log',
    ...(prefix ? [prefix] : []),
    '-p',
    project,
    ...(environment ? ['-e', environment] : ['--all-envs']),
  ];
  return (
    <>
      <PageHead
        title="Activity"
        summary="Every change to configs, the newest first. An environment includes what reached it from its bases."
      >
        <CopyAs call={call} command={isNarrowed ? undefined : command} />
        <Button refusal={refusal} onClick={() => returnToTime(project, environments, environment, prefix)}>
          Return to a time
        </Button>
      </PageHead>
      <div className="filters">
        <Select
          label="Environment"
          value={environment}
          options={[['', 'All'], ...environments.map(({ name }) => name)]}
          onChange={(event) => set({ env: event.target.value })}
        />
        <Field
          label="Key prefix"
          type="search"
          value={typed}
          onChange={(event) => {
            setTyped(event.target.value);
            set({ prefix: event.target.value.trim() });
          }}
        />
        <Select
          label="Author"
          value={actor}
          options={[['', 'Anyone'], ...authors]}
          onChange={(event) => set({ actor: event.target.value })}
        />
        <Field
          label="First day"
          type="date"
          value={get('from')}
          onChange={(event) => set({ from: event.target.value })}
        />
        <Field label="Last day" type="date" value={get('to')} onChange={(event) => set({ to: event.target.value })} />
      </div>
      {fault ? (
        <Notice tone="warn">{fault}</Notice>
      ) : (
        <PagedList
          list={list}
          empty={
            isNarrowed || prefix ? (
              <Empty title="No change matches these filters">Days are those of your time zone.</Empty>
            ) : (
              <Empty title="Nothing has changed here yet">
                Changes appear as they happen, each with its author and message.
              </Empty>
            )
          }
        >
          {(changes) => <Changes changes={changes.map((change) => ({ ...change, project }))} viewer={environment} />}
        </PagedList>
      )}
    </>
  );
}
