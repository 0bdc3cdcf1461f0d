// The first page of a project: its keys by its environments.
import { useEffect, useState, type ReactElement } from 'react';
import { useLocation } from 'wouter';
import { useEnvironments, usePaged, useRefusals, useWriteRefusal } from '../api/queries';
import { request } from '../api/request';
import { checkUnused } from '../config/source';
import { editorHref, useQueryString } from '../shell/links';
import { Button, Checkbox, Field, Select } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { ask, closeDialog } from '../ui/dialogs';
import { counted } from '../ui/format';
import { PageHead } from '../ui/layout';
import { Empty, Failure, Loading } from '../ui/states';
import { useDebounced } from '../ui/useDebounced';
import { askForEnvironment } from './environments';
import { MatrixTable } from './MatrixTable';
import './matrix.css';

const PAGE_SIZE = 200;

export function MatrixPage({ project }: { project: string }): ReactElement {
  const [, navigate] = useLocation();
  const { get, set } = useQueryString();
  const [typed, setTyped] = useState(get('prefix'));
  const [prefix, differences] = [useDebounced(get('prefix'), 150), get('differences') !== ''];
  const query = { prefix, differences: differences || undefined, page_size: PAGE_SIZE };
  const call = request('get', '/projects/{project}/matrix', { path: { project }, query });
  const { query: matrix, items } = usePaged(call, { keep: true });
  const [environments, refusals] = [useEnvironments(project), useRefusals({ project })];
  const first = matrix.data?.pages[0];
  const { hasNextPage, isFetching, error, fetchNextPage } = matrix;
  const [lastShown, setLastShown] = useState(0);
  useEffect(() => {
    if (hasNextPage && !isFetching && !error && lastShown > items.length - PAGE_SIZE / 2) void fetchNextPage();
  }, [hasNextPage, isFetching, error, lastShown, items.length, fetchNextPage]);
  const create = (): void =>
    ask({
      title: 'New config',
      submit: 'Continue',
      content: (
        <>
          <Field
            label="Key"
            name="key"
            required
            hint="Such as checkout.limits. Keys with the same prefix are listed together."
          />
          <Select label="Environment" name="environment" options={first?.environments.map(({ name }) => name) ?? []} />
        </>
      ),
      action: async ({ text }) => {
        const place = { project, environment: text('environment'), key: text('key').trim() };
        await checkUnused(place);
        closeDialog();
        navigate(editorHref(place));
      },
    });
  const noWriter = useWriteRefusal(project);
  const command = ['matrix', ...(prefix ? [prefix] : []), ...(differences ? ['--differences'] : []), '-p', project];
  return (
    <>
      <PageHead title="Matrix" summary="What each environment gets for each key.">
        <CopyAs call={call} command={command} />
        <Button
          refusal={refusals('project:environment:write')}
          onClick={() => askForEnvironment(project, environments)}
        >
          New environment
        </Button>
        <Button tone="primary" icon="plus" refusal={noWriter} onClick={create}>
          New config
        </Button>
      </PageHead>
      <div className="filters">
        <Field
          label="Key prefix"
          type="search"
          value={typed}
          onChange={(event) => {
            setTyped(event.target.value);
            set({ prefix: event.target.value.trim() });
          }}
        />
        <Checkbox
          label="Only differences"
          checked={differences}
          onChange={(event) => set({ differences: event.target.checked ? 1 : '' })}
        />
        {first && (
          <span className="choice muted push" role="status">
            {hasNextPage && 'More than '}
            {counted(items.length, 'key')}
          </span>
        )}
      </div>
      {error && <Failure error={error} retry={matrix.refetch} />}
      {first && items.length > 0 ? (
        <MatrixTable
          project={project}
          columns={first.environments}
          rows={items}
          isWhole={!hasNextPage}
          onShown={setLastShown}
        />
      ) : error ? null : !first || hasNextPage ? (
        <Loading />
      ) : first.environments.length === 0 ? (
        <Empty title="You can read no environment of this project">
          Ask an administrator of the project to check the scope of your role.
        </Empty>
      ) : prefix || differences ? (
        <Empty title="No key matches the filter">
          {differences ? 'The environments get the same documents.' : 'Shorten the prefix, or search the values too.'}
        </Empty>
      ) : (
        <Empty title="This project has no configs yet">
          Choose New config, or bring your own: <code>guardian import --from</code> reads etcd, Consul, Spring Cloud
          Config and folders.
        </Empty>
      )}
    </>
  );
}
