// The API keys that read through a drop-in endpoint. Their clients do not report, so no instance is known of them.
import type { ReactElement } from 'react';
import { useAll, useRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { When } from '../ui/controls';
import { actorName, protocolName } from '../ui/format';
import { Section, Table } from '../ui/layout';

interface Props {
  project: string;
  readers: Schemas['SilentReader'][];
}

export function SilentReaders({ project, readers }: Props): ReactElement {
  const call = request('get', '/projects/{project}/api-keys', { path: { project }, query: { page_size: 1000 } });
  const keys = useAll(useRefusals({ project })('project:key:read') ? undefined : call).data ?? [];
  const names = Object.fromEntries(keys.map(({ id, name }) => [`api-key:${id}`, name]));
  return (
    <Section
      title="Readers that do not report"
      summary="These API keys have read through a drop-in endpoint in the last 24 hours. Their clients get the stable configs, and are in no cohort."
    >
      <Table
        label="Readers that do not report"
        items={readers}
        columns={{
          'API key': ({ credential }) => actorName(credential, names),
          Endpoint: ({ dialect }) => protocolName(dialect),
          'Last read': ({ last_read_at }) => <When at={last_read_at} />,
        }}
      />
    </Section>
  );
}
