// The instances of an environment: their states, health and labels, and which version of a config each runs.
import { Fragment, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import { Confirmed } from '../access/confirm';
import { useAll, useEnvironmentList, usePaged, useRefusals } from '../api/queries';
import { request, withQuery, type Schemas } from '../api/request';
import { RowPanel } from '../attention/RowPanel';
import { Gaps, RestartRow } from '../attention/rows';
import type { ChangeRequest } from '../changes/change';
import { WAITING_POLL_MS, awaitingRestart, awaits } from '../changes/restarts';
import { LABELS, duration, labelsOf, labelsText } from '../rollout/plan';
import { changeHref, configHref, useQueryString } from '../shell/links';
import { Badge, Button, EnvironmentBadge, Field, Select } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { counted, isProduction } from '../ui/format';
import { Icon, type IconName } from '../ui/Icon';
import { PageHead, PagedList, Table } from '../ui/layout';
import { Empty, Loaded, Notice } from '../ui/states';
import { ErrorRates } from './ErrorRates';
import { Health } from './Health';
import { KeyLink, Reads, type InstanceProps } from './Reads';
import { SilentReaders } from './SilentReaders';
import { INSTANCES } from './useFleets';
import './fleet.css';

type Instance = Schemas['Instance'];
type Counts = Schemas['InstanceCounts'];

const FLEET_POLL_MS = 2000;
const STATES: Record<keyof Counts, { name: string; meaning: string; icon: IconName; tone: 'good' | 'warn' | 'bad' }> = {
  current: { name: 'Current', meaning: 'run the newest configs', icon: 'check', tone: 'good' },
  behind: { name: 'Behind', meaning: 'have not applied a change yet', icon: 'clock', tone: 'warn' },
  rejected: { name: 'Rejecting', meaning: 'refuse a config or a candidate', icon: 'close', tone: 'bad' },
  lost: { name: 'Lost', meaning: 'crashed, or are silent for 45 seconds', icon: 'missing', tone: 'bad' },
};

function Tiles({ counts }: { counts: Counts }): ReactElement {
  const { get, link } = useQueryString();
  return (
    <nav className="tiles" aria-label="Instances by state">
      {Object.entries(STATES).map(([state, { name, meaning, icon, tone }]) => {
        const count = counts[state as keyof Counts];
        const isChosen = get('state') === state;
        return (
          <Link
            key={state}
            className={`panel ${count > 0 ? tone : ''}`}
            href={link({ state: isChosen ? '' : state })}
            aria-current={isChosen || undefined}
          >
            <span className="row">
              <Icon name={icon} /> {name}
            </span>{' '}
            <strong>{count.toLocaleString('en')}</strong> <small>{meaning}</small>
          </Link>
        );
      })}
    </nav>
  );
}

function State({
  project,
  environment,
  instance,
  waiting,
}: InstanceProps & { waiting: ChangeRequest[] }): ReactElement {
  const { state, rejected, changes, needs_restart, labels } = instance;
  const requestsOf = (key: string): ChangeRequest[] =>
    waiting.filter(
      (change) =>
        awaits(change, { environment, service: labels.service }) && change.targets.some(({ name }) => name === key),
    );
  const look = state in STATES ? STATES[state as keyof Counts] : undefined;
  return (
    <>
      <Badge tone={look?.tone}>
        {look && <Icon name={look.icon} />}
        {look?.name ?? state}
      </Badge>
      {rejected?.map(({ key, reason }) => (
        <small key={key}>
          <KeyLink place={{ project, environment, key }} />: {reason}
        </small>
      ))}
      {needs_restart?.map((key) => (
        <small key={key}>
          <Badge tone="warn">Needs a restart</Badge> for <KeyLink place={{ project, environment, key }} />
          {requestsOf(key).map(({ id }, at) => (
            <Fragment key={id}>
              {at === 0 ? ', which tests ' : ', '}
              <Link href={changeHref(project, id)}>request #{id}</Link>
            </Fragment>
          ))}
        </small>
      ))}
      {changes?.map(({ id, state, reason }) => (
        <small key={id}>
          {state === 'applied' ? 'Runs' : 'Rejected'} <Link href={changeHref(project, id)}>request #{id}</Link>
          {reason && `: ${reason}`}
        </small>
      ))}
    </>
  );
}

function runsText({ runs, rejected, held_back, needs_restart }: Instance, key: string): string {
  if (needs_restart?.includes(key)) return 'Needs a restart';
  if (runs?.change_request) return `Candidate of #${runs.change_request}`;
  if (runs?.revision) return `${runs.version ? `v${runs.version}` : 'Inherited'}, revision ${runs.revision}`;
  if (held_back?.includes(key)) return 'Holds it back';
  return rejected?.some((rejection) => rejection.key === key) ? 'Rejects it' : 'No known version';
}

function Versions({ items, name, hasMore }: { items: Instance[]; name: string; hasMore: boolean }): ReactElement {
  const counts = new Map<string, number>();
  for (const text of items.map((one) => runsText(one, name))) counts.set(text, (counts.get(text) ?? 0) + 1);
  return (
    <section className="panel versions" aria-label="Versions">
      <h2>
        Who runs which version of <code>{name}</code> {hasMore && <small>among the first {items.length}</small>}
      </h2>
      <ul>
        {[...counts]
          .sort(([, a], [, b]) => b - a)
          .map(([text, count]) => (
            <li key={text}>
              <span>{text}</span>{' '}
              <span className="share" aria-hidden="true">
                <span style={{ width: `${(100 * count) / items.length}%` }} />
              </span>
              <span className="muted">{counted(count, 'instance')}</span>
            </li>
          ))}
      </ul>
    </section>
  );
}

function Instances({
  project,
  environment,
  items,
  waiting,
}: {
  project: string;
  environment: string;
  items: Instance[];
  /** The requests that wait for a restart. */
  waiting: ChangeRequest[];
}): ReactNode {
  const { get, link } = useQueryString();
  const key = get('key');
  const refusal = useRefusals({ project, environment })('project:enrolment:write');
  const reads = (instance: Instance): ReactNode => (
    <Reads project={project} environment={environment} instance={instance} />
  );
  return (
    <Table
      label="Instances"
      items={items}
      columns={{
        Instance: ({ id, credential, enrolled, duplicate, sdk }) => (
          <div className="row">
            <code title={`Reported by ${credential}`}>{id}</code>
            {sdk && <small>{sdk}</small>}
            {enrolled && <Badge>enrolled</Badge>}
            {duplicate && <Badge tone="warn">two processes have this id</Badge>}
          </div>
        ),
        State: (instance) => (
          <State project={project} environment={environment} instance={instance} waiting={waiting} />
        ),
        Health: (instance) => <Health instance={instance} />,
        ...(key ? { Runs: (instance: Instance) => runsText(instance, key) } : { Receives: reads }),
        Labels: ({ labels }) => (
          <div className="row labels">
            {Object.entries(labels).map(([name, value]) => (
              <Link key={name} href={link({ labels: labelsText({ ...labelsOf(get('labels')), [name]: value }) })}>
                {name}={value}
              </Link>
            ))}
          </div>
        ),
        ...(!key && { Revision: ({ applied_revision }: Instance) => applied_revision }),
        'Last contact': ({ last_contact_at, silent_ms, restarts }) => (
          <>
            <time dateTime={last_contact_at} title={new Date(last_contact_at).toLocaleString()}>
              {duration(silent_ms / 1000)} ago
            </time>
            {restarts > 0 && <small>{counted(restarts, 'restart')}</small>}
          </>
        ),
        Actions: ({ id, state }) =>
          state === 'lost' && (
            <Confirmed
              verb="Forget"
              what={id}
              consequence="It leaves the list and the alerts. If it reports again, it is listed again."
              refusal={refusal}
              call={request('delete', `${INSTANCES}/{instance}`, { path: { project, environment, instance: id } })}
            />
          ),
      }}
    />
  );
}

function Fleet({ project, names }: { project: string; names: string[] }): ReactElement {
  const { get, set, link } = useQueryString();
  const environment = get('env') || (names.find(isProduction) ?? names[0] ?? '');
  const state = get('state');
  const labels = get('labels');
  const key = get('key');
  const label = Object.entries(labelsOf(labels)).map((pair) => pair.join('='));
  const call = withQuery(request('get', INSTANCES, { path: { project, environment } }), { state, label, key });
  const list = usePaged(call, { keep: true, pollMs: FLEET_POLL_MS });
  const first = list.query.data?.pages[0];
  const restarts = useAll(awaitingRestart(project, environment), WAITING_POLL_MS);
  // A request that reaches this environment may by now wait only for others.
  const waiting =
    restarts.data?.filter(({ guard }) => guard?.awaited?.some((one) => one.environment === environment)) ?? [];
  const isFiltered = !!(state || labels || key);
  return (
    <>
      <PageHead
        title="Fleet"
        beside={<EnvironmentBadge name={environment} />}
        summary="The instances that read this environment, and what they report."
      >
        <CopyAs call={call} />
        {key && <Button to={configHref({ project, environment, key })}>Open the config</Button>}
      </PageHead>
      <form
        key={`${labels}\n${key}`}
        className="filters"
        onSubmit={(event) => {
          event.preventDefault();
          const typed = new FormData(event.currentTarget);
          set({ labels: String(typed.get('labels')).trim(), key: String(typed.get('key')).trim() });
        }}
      >
        <Select
          label="Environment"
          value={environment}
          options={[...new Set([...names, environment])]}
          onChange={(event) => set({ env: event.target.value })}
        />
        <Field
          label="Labels"
          name="labels"
          placeholder="zone=a"
          pattern={LABELS}
          title="Such as zone=a, tier=web"
          defaultValue={labels}
        />
        <Field label="Readers of the key" name="key" defaultValue={key} />
        <Button type="submit">Filter</Button>
        {isFiltered && <Button to={link({ state: '', labels: '', key: '' })}>Show all</Button>}
      </form>
      {first && <Tiles counts={first.counts} />}
      {first?.complete === false && (
        <Notice tone="warn">
          Instances may be missing: this node has just started, or does not hear from another node.
        </Notice>
      )}
      <RowPanel
        title="Waiting for a restart"
        rows={waiting.map((one) => (
          <RestartRow key={one.id} change={one} />
        ))}
      />
      {restarts.error && (
        <Gaps gaps={[{ subject: 'the changes that wait for a restart', reason: restarts.error.message }]} />
      )}
      <PagedList
        list={list}
        empty={
          isFiltered ? (
            <Empty title="No instance matches">Only instances that report are listed.</Empty>
          ) : (
            <Empty title={`No instance reports in ${environment}`}>
              The SDKs, the agent and <code>guardian run --restart</code> report if their credential has the permission{' '}
              <code>fleet:instance:report</code>.
            </Empty>
          )
        }
      >
        {(items) => (
          <>
            {!list.query.isPlaceholderData && (
              <ErrorRates
                key={call.url}
                project={project}
                environment={environment}
                poll={{ at: list.query.dataUpdatedAt, instances: items }}
                isPartial={isFiltered || list.query.hasNextPage}
              />
            )}
            {key && !list.query.isPlaceholderData && (
              <Versions items={items} name={key} hasMore={list.query.hasNextPage} />
            )}
            <p className="muted">
              “Current” and “Healthy” do not mean that requests succeed: the instance runs the newest configs, and
              passes its own health check.
            </p>
            <Instances project={project} environment={environment} items={items} waiting={waiting} />
          </>
        )}
      </PagedList>
      {!!first?.silent_watchers && (
        <p className="muted">
          Not listed, and in no cohort: {counted(first.silent_watchers, 'watcher')} without reports.
        </p>
      )}
      {!!first?.silent_readers?.length && <SilentReaders project={project} readers={first.silent_readers} />}
    </>
  );
}

export default function FleetPage({ project }: { project: string }): ReactElement {
  const environments = useEnvironmentList(project);
  const names = environments.data?.filter((one) => !one.abstract).map(({ name }) => name) ?? [];
  if (names.length > 0) return <Fleet project={project} names={names} />;
  return (
    <>
      <PageHead title="Fleet" />
      <Loaded query={environments}>
        {() => (
          <Empty title="This project has no environment that instances can read">Create one on the page Configs.</Empty>
        )}
      </Loaded>
    </>
  );
}
