// The steps from an empty project to a running application, and its first change in stages.
import { use, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import { createApiKey } from '../access/createApiKey';
import { FOR_SERVICES } from '../access/permissions';
import {
  POLL_MS,
  useAll,
  useEnvironmentList,
  useEnvironments,
  useRead,
  useRefusals,
  useWriteRefusal,
} from '../api/queries';
import { request, type Schemas } from '../api/request';
import { CHANGES } from '../changes/change';
import { fleetHref, href } from '../shell/links';
import { Button, EnvironmentBadge, EnvironmentBadges, ProtectedEnvironments } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { counted, isProduction } from '../ui/format';
import { Icon } from '../ui/Icon';
import { PageHead } from '../ui/layout';
import { Failure, Loaded, Notice } from '../ui/states';
import { Connect } from './Connect';
import { EnvironmentFields, createEnvironments } from './environments';
import { ChangeConfig, Protect, RequestLine } from './FirstChange';
import { askForFirstConfig } from './firstConfig';
import { DEFAULT, protectedFirst } from './layout';
import { STEPS, doneSteps, nextStep, useReporting, useStagedRequest, type Reporting, type Step } from './progress';
import './start.css';

function askForEnvironments(project: string, hasEmptyDefault: boolean): void {
  ask({
    title: 'Add environments',
    submit: 'Create environments',
    done: 'The environments are ready.',
    content: <EnvironmentFields hasEmptyDefault={hasEmptyDefault} />,
    action: (values) => createEnvironments(project, values),
  });
}

/** Whether an application can use the key, and be noticed. */
function isFit({ permissions, expires_at }: Schemas['ApiKey']): boolean {
  return FOR_SERVICES.every((one) => permissions.includes(one)) && !(expires_at && new Date(expires_at) < new Date());
}

function Instances({ project, environment, counts, first }: Reporting & { project: string }): ReactElement {
  const { current, behind, rejected, lost } = counts;
  const total = current + behind + rejected + lost;
  return (
    <Notice tone={rejected + lost > 0 ? 'warn' : 'good'}>
      <EnvironmentBadge name={environment} /> has {counted(total, 'instance')}
      {total > 1 ? ', such as' : ':'} <code>{first}</code>. {rejected > 0 && `Rejecting a config: ${rejected}. `}
      {lost > 0 && `No longer reporting: ${lost}. `}
      <Link href={fleetHref(project, { env: environment })}>Open the fleet of {environment}</Link>
    </Notice>
  );
}

function Steps({ name: project, usage }: Schemas['Project']): ReactElement {
  const environments = useEnvironments(project);
  const protectedNames = use(ProtectedEnvironments);
  const refusals = useRefusals({ project });
  const reporting = useReporting(project, 'poll');
  const noWriter = useWriteRefusal(project);
  const keys =
    useAll(
      refusals('project:key:read') ? undefined : request('get', '/projects/{project}/api-keys', { path: { project } }),
    ).data ?? [];
  const fit = keys.filter(isFit);
  const changes = useRead(request('get', CHANGES, { path: { project } }), POLL_MS).data?.body.items ?? [];
  const tested = useStagedRequest(changes);
  const unfinished = changes.find(({ state }) => state === 'open' || state === 'rolling');

  const offered = protectedFirst(environments, protectedNames);
  const concrete = offered.flatMap(({ name, abstract }) => (abstract ? [] : [name]));
  const unprotected = concrete.filter((name) => isProduction(name) && !protectedNames.includes(name));
  // Only instances can test a change, so the first one goes where they run.
  const staged =
    concrete.find((name) => reporting.data?.some(({ environment }) => environment === name)) ?? concrete[0];

  const done = doneSteps(environments, usage, reporting.data ?? [], !!tested);
  const next = nextStep(done);
  const root = `/projects/${project}`;
  const tone = (step: Step): 'primary' | undefined => (step === next ? 'primary' : undefined);
  const hasEmptyDefault = !done.config && environments.some(({ name }) => name === DEFAULT);
  const contents: Record<Step, ReactNode> = {
    environments: (
      <>
        <p className="muted">
          Each environment has its own values for the same configs. A protected one, which has a shield, takes changes
          in stages.
        </p>
        <div className="row">
          <Button
            tone={tone('environments')}
            refusal={refusals(STEPS.environments.needs)}
            onClick={() => askForEnvironments(project, hasEmptyDefault)}
          >
            Add environments
          </Button>
          {unprotected.map((name) => (
            <Protect key={name} project={project} environment={name} />
          ))}
          <EnvironmentBadges names={environments.map(({ name }) => name)} />
        </div>
      </>
    ),
    config: (
      <>
        <p className="muted">A config is a JSON document with a key. Your application gets each change as it runs.</p>
        <div className="row">
          <Button tone={tone('config')} refusal={noWriter} onClick={() => askForFirstConfig(project, offered)}>
            Write a config
          </Button>
          <Button refusal={noWriter} to={`${root}/import`}>
            Import a file
          </Button>
          {done.config && <Link href={root}>Show the configs</Link>}
        </div>
        {!done.config && unfinished && <RequestLine change={unfinished} />}
      </>
    ),
    key: (
      <>
        <p className="muted">Your application signs in with it. Its secret is shown only once.</p>
        <div className="row">
          <Button tone={tone('key')} refusal={refusals(STEPS.key.needs)} onClick={() => createApiKey(project)}>
            New API key
          </Button>
          {!!usage?.api_keys && (
            <Link href={href(`${root}/access`, { tab: 'api-keys' })}>Show {counted(usage.api_keys, 'API key')}</Link>
          )}
        </div>
        {!done.connect && keys.length > 0 && fit.length === 0 && (
          <Notice tone="warn">No valid key may both read and report. Create one for a service.</Notice>
        )}
      </>
    ),
    connect: (
      <>
        {reporting.error && <Failure error={reporting.error} retry={reporting.refetch} />}
        {reporting.data?.map((one) => (
          <Instances key={one.environment} project={project} {...one} />
        ))}
        {reporting.data?.length === 0 && (
          <p className="muted">
            No instance reports yet. This page notices the first one that runs an SDK or the agent.
          </p>
        )}
        {done.config ? (
          <Connect project={project} apiKey={fit.length === 1 ? fit[0] : undefined} />
        ) : (
          <p className="muted">The ready lines appear here once there is a config.</p>
        )}
      </>
    ),
    change: (
      <>
        <p className="muted">
          In a protected environment, a change reaches a few instances first. If they refuse it or fail, Guardian stops
          it there, and undoes it.
        </p>
        {staged && (
          <div className="row">
            {protectedNames.includes(staged) ? (
              <ChangeConfig project={project} environment={staged} tone={tone('change')} />
            ) : (
              <Protect project={project} environment={staged} tone={tone('change')} />
            )}
          </div>
        )}
        {tested && <RequestLine change={tested} />}
      </>
    ),
  };
  return (
    <ol className="steps">
      {(Object.keys(STEPS) as Step[]).map((step, at) => (
        <li key={step} className="panel" aria-current={step === next ? 'step' : undefined}>
          <h2>
            <span className={done[step] ? 'step-mark done' : 'step-mark'} aria-hidden="true">
              {done[step] ? <Icon name="check" /> : at + 1}
            </span>
            {STEPS[step].title}
            {done[step] && <span className="unseen">(done)</span>}
          </h2>
          <div className="stack">{contents[step]}</div>
        </li>
      ))}
    </ol>
  );
}

export default function StartPage({ project }: { project: string }): ReactElement {
  const read = useRead(request('get', '/projects/{project}', { path: { project } }));
  const environments = useEnvironmentList(project);
  return (
    <>
      <PageHead
        title="Get started"
        summary={`Five steps lead to an application that reads its configs from ${project}, and to a first change in stages.`}
      />
      <Loaded query={read}>{({ body }) => <Loaded query={environments}>{() => <Steps {...body} />}</Loaded>}</Loaded>
    </>
  );
}
