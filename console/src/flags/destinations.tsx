// Where a new flag or segment is created: in one environment, or so that all of them have it.
import { useQuery } from '@tanstack/react-query';
import { useState, type ReactElement } from 'react';
import { CONFIG, CREATE_ONLY, RawJson, request, type ConfigPlace, type Schemas } from '../api/request';
import { send } from '../api/session';
import { checkUnused } from '../config/source';
import { review } from '../review/Review';
import { DEFAULT } from '../start/layout';
import { Select } from '../ui/controls';
import { CONFIGS } from './listing';
import { reachInWords } from './words';

export interface Destinations {
  project: string;
  environments: Schemas['Environment'][];
  /** The chosen environment; empty for all. */
  only: string;
}

export function CreateIn(to: Destinations): ReactElement {
  const [only, setOnly] = useState(to.only);
  const names = to.environments.map(({ name }) => name);
  const { data: roots } = useQuery({ queryKey: ['roots', to.project, names], queryFn: () => readRoots(to), gcTime: 0 });
  const hint = roots && !only ? reachInWords(to.environments, roots) : undefined;
  return (
    <Select
      label="Create in"
      name="environment"
      value={only}
      hint={hint}
      onChange={(event) => setOnly(event.target.value)}
      options={[['', 'All environments'], ...names]}
    />
  );
}

/** The environments from which all others inherit. A `default` that the project does not use stays empty. */
async function readRoots({ project, environments }: Destinations): Promise<string[]> {
  const names = environments.map(({ name }) => name);
  const roots = environments.filter(({ base }) => !base || !names.includes(base)).map(({ name }) => name);
  if (roots.length === 1 || !roots.includes(DEFAULT) || environments.some(({ base }) => base === DEFAULT)) return roots;
  const path = { project, environment: DEFAULT };
  const { items } = (await send(request('get', CONFIGS, { path, query: { page_size: 1 } }))).body;
  return items.length > 0 ? roots : roots.filter((name) => name !== DEFAULT);
}

interface Creation {
  noun: string;
  schema: Schemas['SchemaRef'];
  key: string;
  document: string;
  /** Gets the last of the layers that were written. */
  onDone: (place: ConfigPlace) => void;
}

export async function reviewCreation(
  to: Destinations,
  { noun, schema, key, document, onDone }: Creation,
): Promise<void> {
  const { project, environments, only } = to;
  const reached = only ? [only] : environments.map(({ name }) => name);
  await Promise.all(reached.map((environment) => checkUnused({ project, environment, key })));
  const written = only ? [only] : await readRoots(to);
  const place = { project, environment: written.at(-1) ?? '', key };
  const body = { content: new RawJson(document), schema: { name: schema.name } };
  const operations = written.map((environment) => ({
    op: 'put' as const,
    environment,
    key,
    expected_version: 0,
    ...body,
  }));
  review({
    title: `Create ${key} in ${written.join(', ')}`,
    submit: `Create ${noun}`,
    done: `${key} is created in ${written.join(', ')}.`,
    message: `Create the ${noun} ${key}`,
    call: () =>
      written.length === 1
        ? request('put', CONFIG, { path: place, headers: CREATE_ONLY, body })
        : request('post', '/projects/{project}/transactions', { path: { project }, body: { operations } }),
    onDone: () => onDone(place),
  });
}
