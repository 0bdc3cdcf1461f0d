import type { ReactElement } from 'react';
import { PageHead } from '../ui/layout';

export default function DraftsPage({ project }: { project: string }): ReactElement {
  return <PageHead title="Drafts" summary={project} />;
}
