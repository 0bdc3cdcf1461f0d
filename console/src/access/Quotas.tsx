// The quotas of a project, and how much of each is used.
import type { ReactElement } from 'react';
import { useRead, useRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { Button, Field } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { bytes } from '../ui/format';
import { Section, Table } from '../ui/layout';
import { Loaded } from '../ui/states';

type Quota = keyof Schemas['Quotas'];

const NAMES: Record<Quota, string> = {
  documents: 'Configs',
  bytes: 'Size of the documents',
  effective_documents: 'Effective documents',
  history_versions: 'Versions in the history',
  history_bytes: 'Size of the history',
  schema_versions: 'Schema versions',
  schema_bytes: 'Size of the schemas',
  api_keys: 'API keys',
  watchers: 'Watchers on each node',
};

const amount = (quota: Quota, value: number): string =>
  quota.endsWith('bytes') ? bytes(value) : value.toLocaleString('en');

function change(project: string, quotas: Schemas['Quotas'], quota: Quota): void {
  ask({
    title: NAMES[quota],
    submit: 'Save the quota',
    done: 'The quota is saved.',
    content: (
      <Field
        label={quota.endsWith('bytes') ? 'Limit in bytes' : 'Limit'}
        name="limit"
        type="number"
        min={0}
        defaultValue={quotas[quota]}
        hint="Empty for the default."
      />
    ),
    // The server replaces all quotas that it is not told to keep.
    action: ({ text }) =>
      send(
        request('patch', '/projects/{project}', {
          path: { project },
          headers: {
            'Guardian-Keep': Object.keys(quotas)
              .filter((name) => name !== quota)
              .join(),
          },
          body: { quotas: { ...quotas, [quota]: text('limit') ? Number(text('limit')) : undefined } },
        }),
      ),
  });
}

export function Quotas({ project }: { project: string }): ReactElement {
  const read = useRead(request('get', '/projects/{project}', { path: { project } }));
  const refusal = useRefusals({ project })('platform:quota:write');
  return (
    <Section title="Quotas and usage" summary="A change beyond a quota is refused.">
      <Loaded query={read}>
        {({ body: { quotas, usage } }) => (
          <Table
            label="Quotas"
            items={(Object.keys(NAMES) as Quota[]).map((quota) => ({
              quota,
              limit: quotas[quota],
              used: quota === 'watchers' ? undefined : usage?.[quota],
            }))}
            columns={{
              Quota: ({ quota }) => NAMES[quota],
              Used: ({ quota, used }) => (typeof used === 'number' ? amount(quota, used) : ''),
              Limit: ({ quota, limit }) =>
                typeof limit === 'number' ? amount(quota, limit) : 'Not set for this project',
              Share: ({ quota, used, limit }) =>
                typeof used === 'number' &&
                !!limit && <meter aria-label={NAMES[quota]} value={used} max={limit} high={limit * 0.8} />,
              Actions: ({ quota }) => (
                <Button
                  aria-label={`Change ${NAMES[quota]}`}
                  refusal={refusal}
                  onClick={() => change(project, quotas, quota)}
                >
                  Change
                </Button>
              ),
            }}
          />
        )}
      </Loaded>
    </Section>
  );
}
