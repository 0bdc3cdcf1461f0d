// Opens one more config in the editor, which then leads back to the drafts.
import { useId, useState, type ReactElement } from 'react';
import { useLocation } from 'wouter';
import { useEnvironments, useRead, useWriteRefusal } from '../api/queries';
import { request, type ConfigPlace } from '../api/request';
import { hasCode } from '../api/transport';
import { checkUnused, readLayer } from '../config/source';
import { configHref, useQueryString } from '../shell/links';
import { Button, Field, Select } from '../ui/controls';
import { Failure } from '../ui/states';
import { useDebounced } from '../ui/useDebounced';

const SUGGESTIONS_MAX = 50;

export const togetherHref = (place: ConfigPlace): string => configHref(place, { together: 1 }, 'edit');

export function AddConfig({ project }: { project: string }): ReactElement {
  const [, navigate] = useLocation();
  const { get, set } = useQueryString();
  const id = useId();
  const [typed, setTyped] = useState('');
  const [error, setError] = useState<Error>();
  const names = useEnvironments(project).map(({ name }) => name);
  const environment = (names.includes(get('env')) ? get('env') : names[0]) ?? '';
  const key = typed.trim();
  const query = { prefix: useDebounced(key, 200), page_size: SUGGESTIONS_MAX };
  // The matrix has only what the caller may read, so typing is never refused.
  const known = useRead(request('get', '/projects/{project}/matrix', { path: { project }, query }));
  const refusal = useWriteRefusal(project, environment || undefined);
  const open = async (): Promise<void> => {
    const place = { project, environment, key };
    // The check of a new key explains an invalid one.
    await readLayer(place).catch((failure: unknown) =>
      hasCode(failure, 'invalid_name') ? checkUnused(place) : Promise.reject(failure),
    );
    navigate(togetherHref(place));
  };
  return (
    <form
      className="stack"
      onSubmit={(event) => {
        event.preventDefault();
        if (!refusal) open().catch(setError);
      }}
    >
      <div className="filters">
        <Select
          label="Environment"
          options={names}
          value={environment}
          onChange={({ target }) => set({ env: target.value })}
        />
        <Field
          label="Key"
          required
          pattern=".*\S.*"
          list={id}
          value={typed}
          onChange={({ target }) => setTyped(target.value)}
        />
        <datalist id={id}>
          {known.data?.body.items.map((row) => (
            <option key={row.key} value={row.key} />
          ))}
        </datalist>
        <Button type="submit" icon="edit" refusal={refusal}>
          Edit this config
        </Button>
      </div>
      {error && <Failure error={error} />}
    </form>
  );
}
