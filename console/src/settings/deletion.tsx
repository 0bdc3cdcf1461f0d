// Deletes an environment or a project. The server deletes neither while it has configs, so those go first, in a change
// of their own that can be undone.
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import { CHECKING, allOf, pagesOf, useRefusals } from '../api/queries';
import { request, type ApiRequest, type Schemas } from '../api/request';
import { hasCode } from '../api/transport';
import { dryRun } from '../review/dryRun';
import { review, type Change } from '../review/Review';
import { href } from '../shell/links';
import { tell } from '../ui/dialogs';
import { absolute, counted } from '../ui/format';
import { Failure, Notice } from '../ui/states';
import { confirmName } from './confirmName';
import { Dependants } from './Dependants';
import { LeftBehind } from './LeftBehind';

/** The limit of a transaction. */
const OPERATIONS_MAX = 2000;

interface Target extends Pick<Change, 'onDone'> {
  call: () => ApiRequest;
  project: string;
  kind: 'environment' | 'project';
  name: string;
  environments: Schemas['Environment'][];
  lost: ReactNode;
}

/** The deletion of every own layer, if it still has the version that was read. */
async function layerDeletions({ project, environments }: Target): Promise<Schemas['TransactionOperation'][]> {
  const operations: Schemas['TransactionOperation'][] = [];
  for (const { name: environment } of environments) {
    const options = { path: { project, environment }, query: { layer: 'own', page_size: 1000 } };
    for await (const page of pagesOf(
      request('get', '/projects/{project}/environments/{environment}/configs', options),
    )) {
      for (const { key, version } of page.body.items)
        operations.push({ op: 'delete', environment, key, expected_version: version });
      if (operations.length > OPERATIONS_MAX)
        throw new Error(
          `It has more than ${counted(OPERATIONS_MAX, 'config')}, which is too many for one change. Delete its configs first.`,
        );
    }
  }
  return operations;
}

/** Fails if the last step is refused for more than the configs, so that no config is deleted in vain. */
async function checkLastStep(target: Target): Promise<void> {
  try {
    await dryRun(target.call());
  } catch (error) {
    if (!hasCode(error, `${target.kind}_not_empty`)) throw error;
    // The server looks at the policies only once the configs are gone.
    await refuseFreeze(target);
  }
}

async function refuseFreeze({ project, environments }: Target): Promise<void> {
  const policies = await allOf(request('get', '/projects/{project}/policies', { path: { project } })).queryFn();
  const isInForce = ({ from, until }: Schemas['Freeze']): boolean =>
    Date.parse(from) <= Date.now() && Date.now() < Date.parse(until);
  for (const { environment, freezes, next_weekly_freeze } of policies) {
    const freeze = freezes.concat(next_weekly_freeze ?? []).find(isInForce);
    if (freeze && environments.some(({ name }) => name === environment))
      throw new Error(`${environment} is frozen until ${absolute(freeze.until)}: ${freeze.reason}`);
  }
}

function reviewLast({ kind, name, lost, call, onDone }: Target): void {
  review({
    title: `Delete the ${kind} ${name}`,
    submit: `Delete the ${kind}`,
    done: `The ${kind} ${name} is deleted.`,
    message: `Delete the ${kind} ${name}`,
    note: <Notice tone="warn">{lost}</Notice>,
    call,
    onDone,
  });
}

function reviewConfigs(
  target: Target,
  operations: Schemas['TransactionOperation'][],
  fail: (error: Error) => void,
): void {
  const { project, kind, name, environments } = target;
  const base = kind === 'environment' && environments[0]?.base;
  review({
    title: `Step 1 of 2: delete the configs of ${name}`,
    submit: `Delete ${counted(operations.length, 'config')}`,
    done: `The configs of ${name} are deleted.`,
    message: `Empty the ${kind} ${name}, to delete it`,
    note: (
      <Notice>
        Activity can undo this step, until the {kind} itself is deleted. If it becomes a change request, delete the{' '}
        {kind} once that is applied.
        {base &&
          ` Meanwhile ${name} gets the configs of ${base}. If those fail their schemas, make ${name} only a base first.`}
      </Notice>
    ),
    call: () => request('post', '/projects/{project}/transactions', { path: { project }, body: { operations } }),
    // A proposal leaves the configs where they are.
    onDone: () => void layerDeletions(target).then((rest) => rest.length === 0 && reviewLast(target), fail),
  });
}

/** Ciphertext is of no use after the deletion, so the copy has its secrets in plaintext. */
function CopyOffer({ project, environment }: { project: string; environment?: string }): ReactElement {
  const refusal = useRefusals({ project, environment })('config:secret:read');
  const to = href(`/projects/${project}/import`, { tab: 'export', env: environment, secrets: 'plaintext' });
  return (
    <>
      To keep a copy, <Link href={to}>export it</Link> now
      {refusal && refusal !== CHECKING
        ? '. You may not read its secrets, so your copy cannot restore a config that has one.'
        : ', with its secrets in plaintext.'}
    </>
  );
}

function remove(target: Target): void {
  const { project, kind, name, lost } = target;
  const fail = (error: Error): void => tell(`The ${kind} ${name} is not deleted`, <Failure error={error} />);
  const environment = kind === 'environment' ? name : undefined;
  Promise.all([layerDeletions(target), checkLastStep(target)]).then(
    ([operations]) =>
      confirmName({
        kind,
        name,
        content: (
          <>
            <Notice tone="warn">{lost}</Notice>
            <Dependants project={project} environment={environment} />
            {kind === 'environment' && <LeftBehind project={project} environment={name} />}
            {operations.length > 0 && (
              <p>
                It has {counted(operations.length, 'config')} of its own. You review their deletion first, and then that
                of the {kind}. <CopyOffer project={project} environment={environment} />
              </p>
            )}
          </>
        ),
        action: () => (operations.length > 0 ? reviewConfigs(target, operations, fail) : reviewLast(target)),
      }),
    fail,
  );
}

export function deleteEnvironment(environment: Schemas['Environment']): void {
  const { project, name } = environment;
  remove({
    project,
    kind: 'environment',
    name,
    environments: [environment],
    lost: `The history, the secrets, the policy and the contracts of ${name} are lost, and API keys and members lose their access to it. Its applications can no longer read any config. This cannot be undone.`,
    call: () =>
      request('delete', '/projects/{project}/environments/{environment}', {
        path: { project, environment: name },
        query: { inherited: true },
      }),
  });
}

export function deleteProject(project: string, environments: Schemas['Environment'][], onDone: () => void): void {
  remove({
    project,
    kind: 'project',
    name: project,
    environments,
    lost: `Its ${counted(environments.length, 'environment')} with all history and secrets, its schemas, API keys, roles of members, change requests, alerts and webhooks are lost. Its applications can no longer read any config. This cannot be undone.`,
    call: () => request('delete', '/projects/{project}', { path: { project } }),
    onDone,
  });
}
