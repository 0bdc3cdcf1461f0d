// The proposal of a project's first environments, and their creation and protection one by one.
import { useState, type ReactElement } from 'react';
import { allOf, pagesOf, reload } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { PROTECTION_TEXT, protectionOf } from '../policies/protection';
import { Checkbox, Field } from '../ui/controls';
import type { FormValues } from '../ui/dialogs';
import { isProduction, sentence } from '../ui/format';
import { BASE, DEFAULT, missingEnvironments, wantedEnvironments } from './layout';

const ALL = '/projects/{project}/environments';

/** The server protects a new environment with the name of production, unless this box is unticked. */
export function ProtectionBox({ name }: { name: string }): ReactElement {
  return (
    <div>
      <Checkbox name="protected" value={name} defaultChecked label={`Protect ${name}`} />
      <small>{PROTECTION_TEXT}</small>
    </div>
  );
}

export function EnvironmentFields({ hasEmptyDefault }: { hasEmptyDefault: boolean }): ReactElement {
  const [list, setList] = useState('dev, prod');
  const names = list.split(/[\s,]+/).filter(Boolean);
  return (
    <>
      <Field
        label="Environments"
        name="environments"
        value={list}
        required={!hasEmptyDefault}
        onChange={(event) => setList(event.target.value)}
        hint={`Separated by commas.${hasEmptyDefault ? ` Leave it empty to have only one, named "${DEFAULT}".` : ''}`}
      />
      {[...new Set(names)].filter(isProduction).map((name) => (
        <ProtectionBox key={name} name={name} />
      ))}
      {names.length > 0 && (
        <div>
          <Checkbox name="base" label={`Let them inherit from a shared environment named "${BASE}"`} />
          <small>You write a config once in the base. Each environment holds only what differs.</small>
        </div>
      )}
      {hasEmptyDefault && names.length > 0 && !names.includes(DEFAULT) && (
        <div>
          <Checkbox name="tidy" defaultChecked label={`Remove the empty environment "${DEFAULT}"`} />
          <small>Every project starts with it. Without it, commands and programs must name their environment.</small>
        </div>
      )}
    </>
  );
}

export function wantedOf({ text }: FormValues): ReturnType<typeof wantedEnvironments> {
  return wantedEnvironments(text('environments'), text('base') !== '');
}

/** Makes what `EnvironmentFields` asks for. After a failure, the same call continues where it stopped. */
export async function createEnvironments(project: string, values: FormValues): Promise<void> {
  const existing: Schemas['Environment'][] = [];
  for await (const page of pagesOf(request('get', ALL, { path: { project } }))) existing.push(...page.body.items);
  const stop = (what: string) => (error: Error) => {
    void reload();
    throw new Error(`${what}: ${sentence(error.message)} What was created before stays. Try again to continue.`);
  };

  for (const wanted of missingEnvironments(wantedOf(values), existing)) {
    const isDeclined = isProduction(wanted.name) && !values.all('protected').includes(wanted.name);
    const body = { ...wanted, unprotected: isDeclined || undefined };
    await send(request('post', ALL, { path: { project }, body })).catch(
      stop(`The environment ${body.name} is not created`),
    );
  }

  const policies = await allOf(request('get', '/projects/{project}/policies', { path: { project } })).queryFn();
  for (const name of values.all('protected')) {
    if (policies.some(({ environment }) => environment === name)) continue;
    await send(protectionOf(project, name)).catch(stop(`The environment ${name} is not protected`));
  }

  if (values.text('tidy') && existing.some(({ name }) => name === DEFAULT)) {
    // The server refuses this if the environment has got a config meanwhile.
    await send(request('delete', `${ALL}/{environment}`, { path: { project, environment: DEFAULT } })).catch(
      stop(`The environment ${DEFAULT} is not removed`),
    );
  }
}
