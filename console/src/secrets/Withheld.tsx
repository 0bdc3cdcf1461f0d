// On the page of a config: the environments that keep an inherited secret from it, and their repair.
import type { ReactElement, ReactNode } from 'react';
import { useEnvironments, useRead, useRefusals } from '../api/queries';
import { request, type ConfigPlace, type Schemas } from '../api/request';
import { review } from '../review/Review';
import { Button } from '../ui/controls';
import { Notice } from '../ui/states';
import { WithheldReason } from './notices';

const ENVIRONMENT = '/projects/{project}/environments/{environment}';

function Repair({ project, environment }: { project: string; environment: Schemas['Environment'] }): ReactElement {
  const { name, base } = environment;
  const path = { project, environment: name };
  const current = useRead(request('get', ENVIRONMENT, { path }));
  const mayNotWrite = useRefusals(path)('project:environment:write');
  const mayNotReveal = useRefusals({ project, environment: base ?? undefined })('config:secret:read');
  const repair = (): void =>
    review({
      title: `Set the base of ${name} again`,
      submit: 'Set the base',
      done: `${name} gets the secrets of ${base}.`,
      message: `Inherit the secrets of ${base}`,
      note: (
        <Notice tone="warn">
          Whoever may read secrets in {name} can then read all that it inherits from {base}, now and later.
        </Notice>
      ),
      call: () =>
        request('patch', ENVIRONMENT, { path, headers: { 'If-Match': current.data?.tag ?? '' }, body: { base } }),
    });
  return (
    <Notice tone="warn">
      <WithheldReason {...environment} />
      <div className="row">
        <span className="push">
          <Button
            refusal={mayNotWrite ?? mayNotReveal ?? (!current.data && 'The environment is not read yet.')}
            onClick={repair}
          >
            Set the base of {name} again
          </Button>
        </span>
      </div>
    </Notice>
  );
}

/** `owners` are the environments whose layers have the secrets of the config. */
export function Withheld({ place, owners }: { place: ConfigPlace; owners: string[] }): ReactNode {
  const environments = useEnvironments(place.project);
  const chainFrom = (name?: string | null): typeof environments =>
    environments.filter((one) => one.name === name).flatMap((one) => [one, ...chainFrom(one.base)]);
  const chain = chainFrom(place.environment);
  return chain
    .slice(0, chain.findLastIndex(({ base }) => base && owners.includes(base)) + 1)
    .filter(({ secrets_withheld }) => secrets_withheld)
    .map((environment) => <Repair key={environment.name} project={place.project} environment={environment} />);
}
