// The audit of a project or of the platform: filters in the URL, export and verification.
import { useMutation } from '@tanstack/react-query';
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import { subjectOf } from '../access/fields';
import { useAction } from '../api/action';
import { POLL_MS, usePaged, useRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { pretty } from '../json/text';
import { changeHref, useQueryString } from '../shell/links';
import { fetchFile } from '../transfer/fetchFile';
import { Badge, Button, Copyable, Field, Select, When } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { tell } from '../ui/dialogs';
import { saveFile } from '../ui/download';
import { counted, localTime } from '../ui/format';
import { Facts, PageHead, PagedTable } from '../ui/layout';
import { Empty, Failure, Notice } from '../ui/states';
import { Actor } from './Actor';

const FILTERS = ['actor', 'action', 'resource', 'outcome', 'from', 'until'];

function showRecord(record: Schemas['AuditRecord']): void {
  const { number, actor, address, user_agent, request_id, revision, created_at, detail } = record;
  const facts = {
    Time: new Date(created_at).toLocaleString(),
    Actor: actor,
    Address: address || 'None',
    Revision: revision ?? 'None',
    Request: request_id || 'None',
    'User agent': user_agent || 'None',
  };
  tell(
    `Record ${number}: ${record.action}`,
    <>
      <Facts facts={facts} />
      <Copyable label="Detail" text={pretty(JSON.stringify(detail))} />
    </>,
    'wide',
  );
}

/** For a change that a request has made: that request, whose page names the approvers. */
function Approval({ record: { project, detail } }: { record: Schemas['AuditRecord'] }): ReactNode {
  const { change_request: id, approvers } = detail;
  if (!project || typeof id !== 'number' || !Array.isArray(approvers)) return null;
  return (
    <small>
      {' '}
      <Link href={changeHref(project, id)}>request #{id}</Link>
      {approvers.length > 0 && ` with ${counted(approvers.length, 'approval')}`}
    </small>
  );
}

export default function AuditPage({ project }: { project?: string }): ReactElement {
  const { get, set, link } = useQueryString();
  const query = Object.fromEntries(FILTERS.map((name) => [name, get(name)]));
  const call = project
    ? request('get', '/projects/{project}/audit', { path: { project }, query })
    : request('get', '/audit', { query });
  const refusal = useRefusals({ project })('audit:record:read');
  const verification = useAction({ mutationFn: () => send(request('get', '/audit/verification')) });
  const exporting = useAction({
    mutationFn: async ([type, extension]: [string, string]) =>
      saveFile(await fetchFile(call, type), `audit-${project ?? 'platform'}.${extension}`),
  });
  const filtering = useMutation({
    mutationFn: async (entries: (readonly [string, string])[]) => {
      const values = Object.fromEntries(entries);
      for (const name of ['from', 'until']) values[name] &&= new Date(values[name]).toISOString();
      if (values.actor?.includes('@')) values.actor = `user:${await subjectOf(values.actor, project)}`;
      set(values);
    },
  });
  const verdict = verification.data?.body;
  const error = verification.error ?? exporting.error ?? filtering.error;
  return (
    <>
      <PageHead
        title={project ? 'Audit' : 'Platform audit'}
        summary="Every change, sign-in and refusal. New records appear by themselves. An export has at most 100,000 records."
      >
        <CopyAs call={call} />
        <Button refusal={refusal} onClick={() => exporting.mutate(['text/csv', 'csv'])}>
          Export CSV
        </Button>
        <Button refusal={refusal} onClick={() => exporting.mutate(['application/x-ndjson', 'ndjson'])}>
          Export NDJSON
        </Button>
        <Button
          refusal={useRefusals()('audit:record:read')}
          aria-busy={verification.isPending}
          onClick={() => verification.mutate()}
        >
          Verify
        </Button>
      </PageHead>
      {error && <Failure error={error} />}
      {verdict && (
        <Notice tone={verdict.intact ? 'good' : 'warn'}>
          {verdict.intact
            ? `All ${counted(verdict.records, 'record')} are unchanged.`
            : `The audit was altered. The first bad record is number ${verdict.first_bad}.`}
        </Notice>
      )}
      <form
        key={JSON.stringify(query)}
        className="filters"
        onSubmit={(event) => {
          event.preventDefault();
          const entries = [...new FormData(event.currentTarget)].map(
            ([name, value]) => [name, String(value).trim()] as const,
          );
          filtering.mutate(entries);
        }}
      >
        <Field label="Actor" name="actor" size={14} placeholder="Address, or user:ID" defaultValue={query.actor} />
        <Field label="Action" name="action" size={14} placeholder="config.*" defaultValue={query.action} />
        <Field label="Resource" name="resource" size={14} placeholder="project/prod/*" defaultValue={query.resource} />
        <Select
          label="Outcome"
          name="outcome"
          defaultValue={query.outcome}
          options={[['', 'Any'], 'success', 'denied', 'failure']}
        />
        <Field label="From" name="from" type="datetime-local" defaultValue={localTime(get('from'))} />
        <Field label="Until" name="until" type="datetime-local" defaultValue={localTime(get('until'))} />
        <Button type="submit">Filter</Button>
      </form>
      <PagedTable
        label="Audit records"
        list={usePaged(call, { pollMs: POLL_MS })}
        empty={
          <Empty title="No record matches">
            A * at the end of an action or a resource matches any rest. A change appears within seconds.
          </Empty>
        }
        columns={{
          When: (record) => <When at={record.created_at} />,
          Actor: (record) => (
            <Link href={link({ actor: record.actor })} title="Only this actor">
              <Actor record={record} />
            </Link>
          ),
          Action: (record) => (
            <>
              <code>{record.action}</code>
              <Approval record={record} />
            </>
          ),
          Resource: ({ resource }) => <code>{resource}</code>,
          Outcome: ({ outcome }) => <Badge tone={outcome === 'success' ? undefined : 'bad'}>{outcome}</Badge>,
          Actions: (record) => (
            <Button aria-label={`Details of record ${record.number}`} onClick={() => showRecord(record)}>
              Details
            </Button>
          ),
        }}
      />
    </>
  );
}
