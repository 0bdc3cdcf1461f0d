// The keys of an instance, as links to their configs.
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import type { ConfigPlace, Schemas } from '../api/request';
import { configHref, href } from '../shell/links';

export function KeyLink({ place }: { place: ConfigPlace }): ReactElement {
  return (
    <Link href={configHref(place)}>
      <code>{place.key}</code>
    </Link>
  );
}

export interface InstanceProps {
  project: string;
  environment: string;
  instance: Schemas['Instance'];
}

export function Reads({ project, environment, instance: { keys = [], prefixes = [] } }: InstanceProps): ReactNode {
  const links = [
    ...keys.map((key) => <KeyLink key={key} place={{ project, environment, key }} />),
    ...prefixes.map((prefix) => (
      <Link key={`${prefix}*`} href={href(`/projects/${project}`, { prefix })}>
        <code>{prefix}*</code>
      </Link>
    )),
  ];
  if (links.length === 0) return 'All keys';
  if (links.length <= 2) return <div className="row reads">{links}</div>;
  return (
    <details>
      <summary>{links.length} keys or prefixes</summary>
      <div className="row reads">{links}</div>
    </details>
  );
}
