import type { ReactElement } from 'react';
import { PageHead } from '../ui/layout';

export default function StartPage({ project }: { project: string }): ReactElement {
  return <PageHead title="Get started" summary={project} />;
}
