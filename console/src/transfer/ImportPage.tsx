import type { ReactElement } from 'react';
import { PageHead } from '../ui/layout';

export default function ImportPage({ project }: { project: string }): ReactElement {
  return <PageHead title="Import and export" summary={project} />;
}
