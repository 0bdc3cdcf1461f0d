// Downloads a project or an environment as a file that the import accepts.
import type { ReactElement } from 'react';
import { useAction } from '../api/action';
import { useEnvironments, useRefusals } from '../api/queries';
import { request, type ApiRequest, type Schemas } from '../api/request';
import { useQueryString } from '../shell/links';
import { Button, Checkbox, Select } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { saveFile } from '../ui/download';
import { counted } from '../ui/format';
import { Failure, Notice } from '../ui/states';
import { CUT_OFF, fetchFile } from './fetchFile';

/** Saves the export only if it has its last line: a proxy may end a broken response as if it were whole. */
async function download({ call, name }: { call: ApiRequest; name: string }): Promise<Schemas['EndLine']> {
  const content = await fetchFile(call, 'application/x-ndjson');
  const counts = /\n\{"end":(\{[^{}]*\})\}\s*$/.exec(await content.slice(-200).text())?.[1];
  if (!counts) throw new Error(CUT_OFF);
  saveFile(content, name);
  return JSON.parse(counts) as Schemas['EndLine'];
}

export function Export({ project }: { project: string }): ReactElement {
  const { get, set } = useQueryString();
  const environments = useEnvironments(project);
  const environment = get('env');
  const base = environments.find(({ name }) => name === environment)?.base;
  const isOwn = !!base && get('layer') !== 'effective';
  const refusals = useRefusals({ project, environment });
  const secretRefusal = refusals('config:secret:read');
  const reveal = (get('secrets') === 'plaintext' && !secretRefusal) || undefined;
  const call = environment
    ? request('get', '/projects/{project}/environments/{environment}/export', {
        path: { project, environment },
        query: { layer: isOwn ? 'own' : undefined, reveal },
      })
    : request('get', '/projects/{project}/export', { path: { project }, query: { reveal } });
  const name = `${[project, environment, isOwn && 'own', reveal && 'with-secrets'].filter(Boolean).join('-')}.ndjson`;
  const scope = environment ? ['-e', environment, ...(isOwn ? ['--own'] : [])] : ['--all'];
  const saving = useAction({ mutationFn: download });
  return (
    <>
      <p className="muted">
        An export has the present configs and their schemas. That of the whole project also has its contracts and
        policies. It has no history, members, API keys or webhooks.
      </p>
      <div className="filters">
        <Select
          label="What to export"
          value={environment}
          options={[
            ['', 'The whole project'],
            ...new Set([...environments.map((one) => one.name), ...(environment ? [environment] : [])]),
          ]}
          onChange={(event) => set({ env: event.target.value })}
        />
        {base && (
          <Select
            label="Content"
            value={isOwn ? '' : 'effective'}
            options={[
              ['', `Only what ${environment} sets itself`],
              ['effective', `All that ${environment} gets`],
            ]}
            onChange={(event) => set({ layer: event.target.value })}
          />
        )}
        <Checkbox
          label="Secrets in plaintext"
          disabled={!!secretRefusal}
          checked={!!reveal}
          onChange={(event) => set({ secrets: event.target.checked ? 'plaintext' : undefined })}
        />
      </div>
      {base && (
        <p>
          {isOwn
            ? `The file lacks what comes from ${base}. It can be imported where ${environment} has the same base.`
            : `The file has whole configs, with what comes from ${base}. It can be imported only where ${environment} does not inherit them, and inherited secrets only in plaintext.`}
        </p>
      )}
      <Notice tone={reveal && 'warn'}>
        {reveal
          ? 'Whoever gets the file can read every secret in it. The audit records this export. An import makes the values secret again.'
          : `Secrets stay encrypted, so the file restores them only in this project, and not after its deletion. Any other import needs them in plaintext. ${secretRefusal ?? ''}`}
      </Notice>
      <div className="row">
        <Button
          tone="primary"
          icon="download"
          refusal={refusals('config:document:read')}
          aria-busy={saving.isPending}
          onClick={() => saving.mutate({ call, name })}
        >
          Download
        </Button>
        <CopyAs call={call} command={['export', name, '-p', project, ...scope, ...(reveal ? ['--reveal'] : [])]} />
      </div>
      {saving.error && <Failure error={saving.error} />}
      {saving.data && (
        <Notice tone="good">
          <code>{saving.variables.name}</code> is complete: {counted(saving.data.environments, 'environment')},{' '}
          {counted(saving.data.schemas, 'schema version')} and {counted(saving.data.configs, 'config')}.
        </Notice>
      )}
    </>
  );
}
