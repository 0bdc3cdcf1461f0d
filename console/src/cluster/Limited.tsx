// The principals that the limits of all nodes refuse most.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { POLL_MS, useRead } from '../api/queries';
import { request } from '../api/request';
import { href } from '../shell/links';
import { When } from '../ui/controls';
import { counted } from '../ui/format';
import { Section, Table } from '../ui/layout';
import { Empty, Loaded, Notice } from '../ui/states';

export function Limited(): ReactElement {
  const limited = useRead(request('get', '/cluster/limited-principals'), POLL_MS);
  return (
    <Section
      title="Limited principals"
      summary="To lift a limit, raise its setting, or give a busy service an API key of its own."
    >
      <Loaded query={limited}>
        {({ body }) => (
          <>
            <Table
              label="Limited principals"
              items={body.items}
              empty={
                <Empty title="No principal is limited">
                  A principal stays here for an hour after a limit refused it.
                </Empty>
              }
              columns={{
                Principal: ({ principal }) => (
                  <Link href={href('/access', { tab: 'rights', principal })}>
                    <code>{principal}</code>
                  </Link>
                ),
                Project: ({ project }) => project,
                Limit: ({ limit }) => limit,
                Refusals: ({ refused }) => refused.toLocaleString('en'),
                'Last refusal': ({ last_refused_at }) => <When at={last_refused_at} />,
              }}
            />
            {body.unreported_members > 0 && (
              <Notice tone="warn">
                The refusals of {counted(body.unreported_members, 'member')} are missing: no response.
              </Notice>
            )}
          </>
        )}
      </Loaded>
    </Section>
  );
}
