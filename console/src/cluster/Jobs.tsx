// The background jobs of all members, with their last and next runs.
import type { ReactElement, ReactNode } from 'react';
import { useRead } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { Badge, When } from '../ui/controls';
import { Section, Table } from '../ui/layout';
import { Loaded, Notice } from '../ui/states';

const JOBS = request('get', '/cluster/jobs');

type Job = Schemas['Job'];

/** A job is shown where it runs. One that nobody runs, as without a leader, stays visible. */
function shown(jobs: Job[]): Job[] {
  const active = new Set(jobs.filter(({ state }) => state !== 'standby').map(({ name }) => name));
  return jobs.filter(({ name, state }) => state !== 'standby' || !active.has(name));
}

function nextRun({ state, progress, next_run_at }: Job): ReactNode {
  if (state === 'standby') return 'When the member leads';
  if (state !== 'running') return next_run_at ? <When at={next_run_at} /> : 'Nothing to do';
  if (!progress) return 'Running';
  const total = progress.total === null ? '' : ` of ${progress.total.toLocaleString('en')}`;
  return `Running: ${progress.done.toLocaleString('en')}${total} ${progress.unit}`;
}

export function Jobs(): ReactElement {
  const jobs = useRead(JOBS, 2000);
  return (
    <Section title="Background jobs" summary="What the members do by themselves. Most jobs run on the leader.">
      <Loaded query={jobs}>
        {({ body }) => (
          <>
            <Table
              label="Background jobs"
              items={shown(body.items)}
              columns={{
                Job: (job) => job.name,
                Member: (job) => job.member,
                'Last run': ({ last_run }) => (last_run ? <When at={last_run.started_at} /> : 'None'),
                Result: ({ last_run }) =>
                  last_run && (
                    <>
                      <Badge tone={last_run.result === 'ok' ? 'good' : 'bad'}>{last_run.result}</Badge>{' '}
                      {last_run.message}
                    </>
                  ),
                'Next run': nextRun,
              }}
            />
            {body.unreported.length > 0 && (
              <Notice tone="warn">No jobs are known of {body.unreported.join(', ')}: no response.</Notice>
            )}
          </>
        )}
      </Loaded>
    </Section>
  );
}
