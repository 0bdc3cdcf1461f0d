// The flags that change with a segment.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { useRead } from '../api/queries';
import { CONFIG, request, type ConfigPlace } from '../api/request';
import { flagHref } from '../shell/links';
import { EnvironmentBadge } from '../ui/controls';
import { counted } from '../ui/format';
import { Section } from '../ui/layout';
import { Empty, Loaded, Notice } from '../ui/states';

export function UsedBy({ place }: { place: ConfigPlace }): ReactElement {
  const { project } = place;
  const uses = useRead(request('get', `${CONFIG}/used-by`, { path: place }));
  return (
    <Section title="Used by">
      <Loaded query={uses}>
        {({ body: { items, hidden } }) => (
          <>
            {items.length > 0 && (
              <ul className="panel flag-rule">
                {items.map(({ environment, key }) => (
                  <li key={`${environment}/${key}`} className="row flag-words">
                    <EnvironmentBadge name={environment} />
                    <Link href={flagHref({ project, environment, key })}>
                      <code>{key}</code>
                    </Link>
                  </li>
                ))}
              </ul>
            )}
            {hidden > 0 && <Notice>It is used by {counted(hidden, 'flag')} that you may not read.</Notice>}
            {items.length + hidden === 0 && (
              <Empty title="No flag uses this segment">Open a flag, and choose Add a segment.</Empty>
            )}
          </>
        )}
      </Loaded>
    </Section>
  );
}
